package core

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// Event types say which events may enter. The node where a commit enters checks its events, since apply
// must not depend on the library that does. It seals the refusals into the commit, and the edition of
// the types (seal.go). Apply uses a refusal only for an event that is new: a repeat of one that was
// accepted gets its first answer, whatever the types say now.

// EventRules are the rules for events at a time.
type EventRules struct {
	// Edition is that of the rules.
	Edition uint64
	// Check returns why an encoded event may not enter, as invalid. Another error refuses its whole
	// commit, which its sender may repeat. Nil: all events may enter.
	Check func(encoded []byte) *event.Error
}

// EventRules returns the present rules of the machine that has some.
func (m *Mux) EventRules() (rules EventRules, ok bool) {
	if m == nil || m.rules == nil {
		return EventRules{}, false
	}
	return m.rules(), true
}

// Events calls each with every encoded event that a commit carries, and the index of its operation.
// CheckCommit accepted the commit.
func (m *Mux) Events(v *View, b []byte, each func(op int, encoded []byte)) error {
	var few [4]op
	c := commit{ops: few[:0]}
	if _, err := c.decode(b, math.MaxInt); err != nil {
		return err
	}
	for i, o := range c.ops {
		if o.number == ops.Append { // as most are
			a, err := decodeAppend(o.body)
			if err != nil {
				return err
			}
			each(i, a.event)
			continue
		}
		rights, _ := m.rightsOf(v, o) // an unknown thing is refused by apply
		for _, r := range rights {
			if r.Event != nil {
				each(i, r.Event)
			}
		}
	}
	return nil
}

// Refusal is an event that does not fit its type, with the operation that carries it.
type Refusal struct {
	op  int
	id  eventID
	why string
}

// maxReasonBytes bounds the reason of a refusal: a commit may have a thousand.
const maxReasonBytes = 500

// Refuse returns the refusal of an encoded event, which an operation of its commit carries.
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

// appendRefusals appends for each refusal: uvarint operation | identity | reason, both with their lengths.
func appendRefusals(dst []byte, list []Refusal) []byte {
	for _, r := range list {
		dst = binary.AppendUvarint(dst, uint64(r.op))
		dst = wire.AppendText(dst, r.id[:])
		dst = wire.AppendText(dst, r.why)
	}
	return dst
}

// parseRefusals is the inverse of appendRefusals. They stand in the order of their operations.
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

// refusalsOf splits a list behind the refusals of an operation, with which it begins if there are some.
func refusalsOf(op int, list []Refusal) (of, rest []Refusal) {
	n := 0
	for n < len(list) && list[n].op == op {
		n++
	}
	return list[:n:n], list[n:]
}

// refused returns the error of a new event that does not fit its type.
func (c *State) refused(id eventID) error {
	for i := range c.refusals {
		if r := &c.refusals[i]; r.id == id {
			return event.Errorf(event.CodeInvalid, "%s", r.why)
		}
	}
	return nil
}

// excuse takes the refusal of an event back that is there already.
func (c *State) excuse(id eventID) {
	for i := range c.refusals {
		if c.refusals[i].id == id {
			c.refusals = append(c.refusals[:i:i], c.refusals[i+1:]...)
			return
		}
	}
}

// Excuse says that the operation was executed before, so that its events need not fit their types now.
func (t *Tx) Excuse() { t.core.refusals = nil }

// unused returns the refusal of an event that the operation has not appended, but keeps for later.
func (c *State) unused(err error) error {
	if err != nil || len(c.refusals) == 0 {
		return err
	}
	return event.Errorf(event.CodeInvalid, "%s", c.refusals[0].why)
}
