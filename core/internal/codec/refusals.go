package codec

import (
	"encoding/binary"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Refusal records that an event has failed validation against its event type, and which operation carries the event.
type Refusal struct {
	op  int
	id  EventID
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
		r.id = IDOf(&f)
	}
	return r
}

// AppendRefusals encodes the validation errors of a commit's events. The stored layout of each is: the operation's
// index (uvarint), then the event's identity hash and the reason, both with length prefixes.
func AppendRefusals(dst []byte, list []Refusal) []byte {
	for _, r := range list {
		dst = binary.AppendUvarint(dst, uint64(r.op))
		dst = wire.AppendText(dst, r.id[:])
		dst = wire.AppendText(dst, r.why)
	}
	return dst
}

// ParseRefusals decodes the validation errors that AppendRefusals encoded. They are in the order of their operations.
func ParseRefusals(sealed []byte) (list Refusals, err error) {
	r := wire.ReadRow(sealed)
	for r.More() {
		one := Refusal{op: int(r.Uvarint())}
		copy(one.id[:], r.Text())
		one.why = string(r.Text())
		list = append(list, one)
	}
	return list, r.Done(ErrUndecodable, "refusals")
}

// Refusals lists validation errors in the order of their operations.
type Refusals []Refusal

// Cut takes the errors of one operation off the front of the list, and returns them. The operation is identified by its
// index in the commit.
func (list *Refusals) Cut(op int) Refusals {
	all, n := *list, 0
	for n < len(all) && all[n].op == op {
		n++
	}
	*list = all[n:]
	return all[:n:n]
}

// Of returns the validation error of an event, or nil if the event is valid.
func (list Refusals) Of(id EventID) error {
	for i := range list {
		if list[i].id == id {
			return list[i:].First()
		}
	}
	return nil
}

// First returns the first validation error, or nil if there is none.
func (list Refusals) First() error {
	if len(list) == 0 {
		return nil
	}
	return event.Errorf(event.CodeInvalid, "%s", list[0].why)
}

// Drop discards an event's validation error.
func (list *Refusals) Drop(id EventID) {
	for i, r := range *list {
		if r.id == id {
			*list = append((*list)[:i:i], (*list)[i+1:]...)
			return
		}
	}
}

// Rename moves the validation errors of an event to its new id.
func (list Refusals) Rename(from, to EventID) {
	for i := range list {
		if list[i].id == from {
			list[i].id = to
		}
	}
}
