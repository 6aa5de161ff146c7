package core

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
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
	var few [4]op
	c := commit{ops: few[:0]}
	if _, err := c.decode(b, math.MaxInt); err != nil {
		return err
	}
	for i, o := range c.ops {
		if o.number == ops.Append { // fast path for the most common operation
			a, err := decodeAppend(o.body)
			if err != nil {
				return err
			}
			each(i, a.event)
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

// Refusal records that an event has failed validation against its event type, and which operation carries the event.
type Refusal struct {
	op  int
	id  eventID
	why string
}

// maxReasonBytes limits the length of one event's validation error, because a commit may have a thousand
// invalid events.
const maxReasonBytes = 500

// Refuse records why an encoded event has failed validation, and returns that record. It takes the index of the event's
// operation within the commit (op).
func Refuse(op int, encoded []byte, why *event.Error) Refusal {
	r := Refusal{op: op, why: why.Message}
	if len(r.why) > maxReasonBytes {
		r.why = strings.ToValidUTF8(r.why[:maxReasonBytes], "") + "…"
	}
	if h, err := event.ScanHeader(encoded); err == nil {
		f := h.Fingerprint()
		r.id = idOf(&f)
	}
	return r
}

// appendRefusals encodes the validation errors of a commit's events. The stored layout of each is: the operation's
// index (uvarint), then the event's identity hash and the reason, both with length prefixes.
func appendRefusals(dst []byte, list []Refusal) []byte {
	for _, r := range list {
		dst = binary.AppendUvarint(dst, uint64(r.op))
		dst = wire.AppendText(dst, r.id[:])
		dst = wire.AppendText(dst, r.why)
	}
	return dst
}

// parseRefusals decodes the validation errors that appendRefusals encoded. They are in the order of their operations.
func parseRefusals(sealed []byte) (list []Refusal, err error) {
	r := wire.ReadRow(sealed)
	for r.More() {
		one := Refusal{op: int(r.Uvarint())}
		copy(one.id[:], r.Text())
		one.why = string(r.Text())
		list = append(list, one)
	}
	return list, r.Done(ErrUndecodable, "refusals")
}

// refusalsOf takes the validation errors of one operation off the front of a list. It returns these errors and the rest
// of the list. The operation is identified by its index in the commit.
func refusalsOf(op int, list []Refusal) (of, rest []Refusal) {
	n := 0
	for n < len(list) && list[n].op == op {
		n++
	}
	return list[:n:n], list[n:]
}

// refused returns the validation error that the receiving node recorded for a new event, or nil if the event is valid.
func (c *State) refused(id eventID) error {
	for i := range c.refusals {
		if r := &c.refusals[i]; r.id == id {
			return event.Errorf(event.CodeInvalid, "%s", r.why)
		}
	}
	return nil
}

// dropRefusal discards an event's validation error. It is called for a duplicate, which succeeds even if its event type
// has changed since the first append.
func (c *State) dropRefusal(id eventID) {
	for i := range c.refusals {
		if c.refusals[i].id == id {
			c.refusals = append(c.refusals[:i:i], c.refusals[i+1:]...)
			return
		}
	}
}

// Excuse discards the validation errors of the current operation's events. Call it if the operation repeats an earlier
// one, because a repeat must succeed even if the event types have changed.
func (t *Tx) Excuse() { t.core.refusals = nil }

// remainingRefusal returns err if it is not nil, or else the operation's first remaining validation error. Such an
// error belongs to an event that the operation has stored for later instead of appending it.
func (c *State) remainingRefusal(err error) error {
	if err != nil || len(c.refusals) == 0 {
		return err
	}
	return event.Errorf(event.CodeInvalid, "%s", c.refusals[0].why)
}
