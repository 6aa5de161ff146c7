package core

import (
	"math"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Event types define which events are valid. The node that receives a commit validates its events, because Apply must
// not depend on the validation library. That node adds the validation errors (refusals) and the version number of the
// event types to the commit (seal.go). Apply enforces a refusal only for a new event. A duplicate of an accepted event
// gets its original result, even if the types have changed.

// EventRules is one version of the validation rules for events.
type EventRules struct {
	// Edition is the version number of these rules, see seal.go.
	Edition uint64
	// Check returns an error with the code invalid if an encoded event breaks the rules. Any other error refuses the
	// whole commit, and the sender may retry it. If Check is nil, all events are valid.
	Check func(encoded []byte) *event.Error
}

// EventRules returns the current validation rules. The boolean result is false if no machine provides rules.
func (m *Mux) EventRules() (rules EventRules, ok bool) {
	if m == nil || m.rules == nil {
		return EventRules{}, false
	}
	return m.rules(), true
}

// Events passes every encoded event of a commit to the callback, together with the index of the event's operation. The
// commit must have passed CheckCommit.
func (m *Mux) Events(v *View, b []byte, each func(op int, encoded []byte)) error {
	var few [4]codec.Op
	c := codec.Commit{Ops: few[:0]}
	if _, err := c.Decode(b, math.MaxInt); err != nil {
		return err
	}
	for i, o := range c.Ops {
		if o.Number == ops.Append { // fast path for the most common operation
			a, err := codec.DecodeAppend(o.Body)
			if err != nil {
				return err
			}
			each(i, a.Event)
			continue
		}
		rights, _ := m.rightsOf(v, o) // apply refuses an operation whose target does not exist
		for _, r := range rights {
			if r.Event != nil {
				each(i, r.Event)
			}
		}
	}
	return nil
}

// Excuse discards the validation errors of the current operation's events. Call it if the operation repeats an earlier
// one, because a repeat must succeed even if the event types have changed.
func (t *Tx) Excuse() { t.applier.refusals = nil }

// remainingRefusal returns err if it is not nil, or else the operation's first remaining validation error. Such an
// error belongs to an event that the operation has stored for later instead of appending it.
func (c *applier) remainingRefusal(err error) error {
	if err != nil {
		return err
	}
	return c.refusals.First()
}
