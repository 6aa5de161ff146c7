package core

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Outcome is the result of one commit of a Raft entry.
type Outcome struct {
	Waiter   uint64 // id of the call that waits for the result (Seal.Waiter); 0 if nobody waits
	Session  uint64
	Sequence uint64
	Result   []byte // bytes of edri.v1.CommitResult; must not be modified
	// Outdated is true if the commit was not executed because it was checked against old information, such as old
	// permissions. The commit must be checked again; see seal.go.
	Outdated bool
}

// opResult is the result of one operation. The field kind says which of the other fields are encoded.
type opResult struct {
	kind      resultKind
	position  event.Position // the event's position, for resultAppended
	revision  event.Revision // the event's revision, for resultAppended
	duplicate bool           // the event was already stored, for resultAppended
	session   uint64         // the session's id, for resultSessionOpened and resultProducerOpened
	last      uint64         // for resultProducerOpened: the last executed sequence number
	raw       []byte         // for resultRaw: the OpResult that a state machine encoded
	err       *event.Error   // for resultError; only in a commit whose operations fail separately
}

type resultKind uint8

const (
	resultNone resultKind = iota // an OpResult without fields
	resultAppended
	resultSessionOpened
	resultProducerOpened
	resultRaw
	resultError
)

// Field numbers of edri.v1.CommitResult.
const (
	fieldResultSession  = 1
	fieldResultSequence = 2
	fieldResultPosition = 3
	fieldResults        = 4
	fieldResultError    = 5

	fieldOpError = 15 // a field of edri.v1.OpResult
)

// appendResult appends an encoded edri.v1.CommitResult. Like generated code, it writes the fields in ascending order
// and omits zero values.
func (c *State) appendResult(dst []byte, session, sequence uint64, position event.Position, results []opResult, err *event.Error) []byte {
	dst = wire.AppendUint(dst, fieldResultSession, session)
	dst = wire.AppendUint(dst, fieldResultSequence, sequence)
	dst = wire.AppendUint(dst, fieldResultPosition, uint64(position))
	if err != nil {
		c.scratch = event.AppendError(c.scratch[:0], err)
		dst = protowire.AppendTag(dst, fieldResultError, protowire.BytesType)
		return protowire.AppendBytes(dst, c.scratch)
	}
	for i := range results {
		dst = protowire.AppendTag(dst, fieldResults, protowire.BytesType)
		dst = c.appendOpResult(dst, &results[i])
	}
	return dst
}

// appendOpResult appends an edri.v1.OpResult with its length before it.
func (c *State) appendOpResult(dst []byte, r *opResult) []byte {
	switch r.kind {
	case resultNone:
		return protowire.AppendVarint(dst, 0)
	case resultRaw:
		return protowire.AppendBytes(dst, r.raw)
	case resultError:
		c.scratch = event.AppendError(c.scratch[:0], r.err)
		dst = appendNestedHeader(dst, fieldOpError, len(c.scratch))
		return append(dst, c.scratch...)
	case resultAppended:
		size := wire.SizeUint(1, uint64(r.position)) + wire.SizeUint(1, uint64(r.revision))
		if r.duplicate {
			size += 2
		}
		dst = appendNestedHeader(dst, 1, size)
		dst = wire.AppendUint(dst, 1, uint64(r.position))
		dst = wire.AppendUint(dst, 2, uint64(r.revision))
		if r.duplicate {
			dst = wire.AppendUint(dst, 3, 1)
		}
		return dst
	case resultSessionOpened:
		dst = appendNestedHeader(dst, 2, wire.SizeUint(1, r.session))
		return wire.AppendUint(dst, 1, r.session)
	case resultProducerOpened:
		dst = appendNestedHeader(dst, 3, wire.SizeUint(1, r.session)+wire.SizeUint(1, r.last))
		dst = wire.AppendUint(dst, 1, r.session)
		return wire.AppendUint(dst, 2, r.last)
	}
	panic("core: unknown kind of result")
}

// appendNestedHeader begins a protobuf message whose only field is a nested message of the given size. It appends the
// outer length, the field's tag and the inner length. The field number n must be below 16.
func appendNestedHeader(dst []byte, n protowire.Number, size int) []byte {
	dst = protowire.AppendVarint(dst, uint64(1+protowire.SizeVarint(uint64(size))+size))
	dst = protowire.AppendTag(dst, n, protowire.BytesType)
	return protowire.AppendVarint(dst, uint64(size))
}

// Position returns the journal's last position after the commit was first executed or refused.
func (o Outcome) Position() event.Position {
	for f := wire.Walk(o.Result); f.Next(); {
		if f.Number == fieldResultPosition && f.WantVarint() {
			return event.Position(f.Value)
		}
	}
	return 0
}

// DecodeResultError returns the error of a CommitResult, nil if the commit took
// effect, without decoding the rest.
func DecodeResultError(result []byte) (*event.Error, error) {
	f := wire.Walk(result)
	for f.Next() {
		if f.Number == fieldResultError && f.WantBytes() {
			return event.DecodeError(f.Bytes)
		}
	}
	return nil, f.Err()
}
