package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// checkStreamEntry defines the operation check_stream, which fails unless a stream is at an expected revision. The
// operation is available whichever state machines are configured. It is encoded like an append without an event. It
// changes nothing, so its state machine has no table.
func checkStreamEntry() entry {
	row := Op(ops.CheckStream, "check_stream", decodeStreamCheck, validateStreamCheck, applyStreamCheck).Spares().
		Needs(func(o codec.Append) []Right { return []Right{{Verb: Read, Object: Streams, Name: string(o.Stream)}} })
	return entry{row, &StateMachine{Name: "streams"}}
}

func decodeStreamCheck(b []byte) (codec.Append, error) {
	o, err := codec.DecodeAppend(b)
	if err == nil && o.FailIfDuplicate {
		err = fmt.Errorf("%w: unknown field 5", wire.ErrMalformed)
	}
	return o, err
}

func validateStreamCheck(o codec.Append) error {
	switch {
	case o.Event != nil:
		return event.Errorf(event.CodeInvalid, "check_stream takes no event")
	case o.Expected == event.ExpectAny:
		return event.Errorf(event.CodeInvalid, "check_stream has no condition: give a revision or exists")
	}
	return event.CheckStream("stream", o.Stream)
}

func applyStreamCheck(tx *Tx, o codec.Append) ([]byte, error) {
	c := tx.applier
	stream, err := c.heads.Get(o.Stream)
	if err != nil {
		return nil, err
	}
	return nil, c.expectRevision(stream, o.Expected)
}
