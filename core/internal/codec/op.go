package codec

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// Op is one operation: its number and its message.
type Op struct {
	Number uint32
	Body   []byte
}

// Solo says that an operation must be the only one of its commit.
func (o Op) Solo() bool {
	return o.Number > ops.Append && !ops.OfMachine(o.Number)
}

// decodeOp reads an edri.v1.Op: exactly one field, which holds a message.
func decodeOp(b []byte) (Op, error) {
	f := wire.Walk(b)
	if !f.Next() {
		f.Failf("an operation is empty")
		return Op{}, f.Err()
	}
	if !f.WantBytes() {
		return Op{}, f.Err()
	}
	if !f.Last() {
		return Op{}, fmt.Errorf("%w: one operation holds several", wire.ErrMalformed)
	}
	return Op{Number: f.Number, Body: f.Bytes}, nil
}

// Append is a decoded edri.v1.Append.
type Append struct {
	Stream   []byte // if empty, the stream is the event's subject, or else its source
	Expected event.Expected
	Event    []byte // nil if the field is absent

	FailIfDuplicate bool
}

// DecodeAppend reads an edri.v1.Append.
func DecodeAppend(b []byte) (Append, error) {
	a := Append{Expected: event.ExpectAny}
	f := wire.Walk(b)
	for f.Next() && f.Once() {
		switch f.Number {
		case 1:
			if f.WantBytes() {
				a.Stream = f.Bytes
			}
		case 2, 3:
			if !f.WantVarint() {
				break
			}
			if a.Expected != event.ExpectAny {
				f.Failf("exists and revision exclude each other")
			} else if f.Number == 3 && f.Value > 1<<63-1 {
				f.Failf("expected revision %d is out of range", f.Value)
			} else if f.Number == 3 {
				a.Expected = event.Expected(f.Value)
			} else if f.Value == 0 {
				f.Failf("exists can only be true")
			} else {
				a.Expected = event.ExpectExists
			}
		case 4:
			if f.WantBytes() {
				a.Event = f.Bytes
			}
		case 5:
			a.FailIfDuplicate = true
			if f.WantVarint() && f.Value == 0 { // an older node could not decode the field
				f.Failf("fail_if_duplicate can only be true")
			}
		default:
			f.Unknown()
		}
	}
	return a, f.Err()
}

// DecodeProducer reads an edri.v1.OpenProducer or DeleteProducer.
func DecodeProducer(b []byte) (name []byte, err error) {
	f := wire.Walk(b)
	for f.Next() && f.Once() {
		if f.Number != 1 {
			f.Unknown()
		} else if f.WantBytes() {
			name = f.Bytes
		}
	}
	return name, f.Err()
}

// DecodeEmpty reads a message without fields.
func DecodeEmpty(b []byte) error {
	f := wire.Walk(b)
	if f.Next() {
		f.Unknown()
	}
	return f.Err()
}

// StreamOfAppend returns the name of the stream to which an encoded append writes, or nil if the append is malformed.
func StreamOfAppend(body []byte) []byte {
	a, err := DecodeAppend(body)
	if err != nil {
		return nil
	}
	if len(a.Stream) > 0 {
		return a.Stream
	}
	h, err := event.ScanHeader(a.Event)
	if err != nil {
		return nil
	}
	return h.DefaultStream()
}
