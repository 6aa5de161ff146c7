package core

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// checkStreamEntry defines the operation check_stream, which fails unless a stream is at an expected revision. The
// operation is available whichever state machines are configured. It is encoded like an append without an event. It
// changes nothing, so its state machine has no table.
func checkStreamEntry() entry {
	row := Op(ops.CheckStream, "check_stream", decodeStreamCheck, validateStreamCheck, applyStreamCheck).Spares().
		Needs(func(o appendOp) []Right { return []Right{{Verb: Read, Object: Streams, Name: string(o.stream)}} })
	return entry{row, &StateMachine{Name: "streams"}}
}

func decodeStreamCheck(b []byte) (appendOp, error) {
	o, err := decodeAppend(b)
	if err == nil && o.failIfDuplicate {
		err = fmt.Errorf("%w: unknown field 5", wire.ErrMalformed)
	}
	return o, err
}

func validateStreamCheck(o appendOp) error {
	switch {
	case o.event != nil:
		return event.Errorf(event.CodeInvalid, "check_stream takes no event")
	case o.expected == event.ExpectAny:
		return event.Errorf(event.CodeInvalid, "check_stream has no condition: give a revision or exists")
	}
	return event.CheckStream("stream", o.stream)
}

func applyStreamCheck(tx *Tx, o appendOp) ([]byte, error) {
	c := tx.core
	stream, err := c.heads.get(c.tx, c.tables.streams, o.stream)
	if err != nil {
		return nil, err
	}
	return nil, c.expectRevision(stream, o.expected)
}
