package codec

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/wire"
)

// Outcome is the result of one commit of a Raft entry.
type Outcome struct {
	Waiter   uint64 // id of the call that waits for the result (core.Seal); 0 if nobody waits
	Session  uint64
	Sequence uint64
	Result   []byte // bytes of edri.v1.CommitResult; must not be modified
	// Outdated is true if the commit was not executed because it was checked against old information, such as old
	// permissions. The commit must be checked again; see core/seal.go.
	Outdated bool
}

// OpResult is the result of one operation. The field Kind says which of the other fields are encoded.
type OpResult struct {
	Kind      ResultKind
	Position  event.Position // the event's position, for ResultAppended
	Revision  event.Revision // the event's revision, for ResultAppended
	Duplicate bool           // the event was already stored, for ResultAppended
	Session   uint64         // the session's id, for ResultSessionOpened and ResultProducerOpened
	Last      uint64         // for ResultProducerOpened: the last executed sequence number
	Raw       []byte         // for ResultRaw: the OpResult that a state machine encoded
	Err       *event.Error   // for ResultError; only in a commit whose operations fail separately
}

// ResultKind says what an operation has returned.
type ResultKind uint8

// The kinds of results.
const (
	ResultNone ResultKind = iota // an OpResult without fields
	ResultAppended
	ResultSessionOpened
	ResultProducerOpened
	ResultRaw
	ResultError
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

// Encoder encodes results. It keeps a buffer for errors, and its zero value is ready for use.
type Encoder struct{ scratch []byte }

// AppendResult appends an encoded edri.v1.CommitResult. Like generated code, it writes the fields in ascending order
// and omits zero values.
func (e *Encoder) AppendResult(dst []byte, session, sequence uint64, position event.Position, results []OpResult, err *event.Error) []byte {
	dst = wire.AppendUint(dst, fieldResultSession, session)
	dst = wire.AppendUint(dst, fieldResultSequence, sequence)
	dst = wire.AppendUint(dst, fieldResultPosition, uint64(position))
	if err != nil {
		e.scratch = errorwire.Append(e.scratch[:0], err)
		dst = protowire.AppendTag(dst, fieldResultError, protowire.BytesType)
		return protowire.AppendBytes(dst, e.scratch)
	}
	for i := range results {
		dst = protowire.AppendTag(dst, fieldResults, protowire.BytesType)
		dst = e.appendOpResult(dst, &results[i])
	}
	return dst
}

// appendOpResult appends an edri.v1.OpResult with its length before it.
func (e *Encoder) appendOpResult(dst []byte, r *OpResult) []byte {
	switch r.Kind {
	case ResultNone:
		return protowire.AppendVarint(dst, 0)
	case ResultRaw:
		return protowire.AppendBytes(dst, r.Raw)
	case ResultError:
		e.scratch = errorwire.Append(e.scratch[:0], r.Err)
		dst = appendNestedHeader(dst, fieldOpError, len(e.scratch))
		return append(dst, e.scratch...)
	case ResultAppended:
		size := wire.SizeUint(1, uint64(r.Position)) + wire.SizeUint(1, uint64(r.Revision))
		if r.Duplicate {
			size += 2
		}
		dst = appendNestedHeader(dst, 1, size)
		dst = wire.AppendUint(dst, 1, uint64(r.Position))
		dst = wire.AppendUint(dst, 2, uint64(r.Revision))
		if r.Duplicate {
			dst = wire.AppendUint(dst, 3, 1)
		}
		return dst
	case ResultSessionOpened:
		dst = appendNestedHeader(dst, 2, wire.SizeUint(1, r.Session))
		return wire.AppendUint(dst, 1, r.Session)
	case ResultProducerOpened:
		dst = appendNestedHeader(dst, 3, wire.SizeUint(1, r.Session)+wire.SizeUint(1, r.Last))
		dst = wire.AppendUint(dst, 1, r.Session)
		return wire.AppendUint(dst, 2, r.Last)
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
			return errorwire.Decode(f.Bytes)
		}
	}
	return nil, f.Err()
}

// HasUserData reports whether an edri.v1.CommitResult may contain users' data. That is true if it has an error, because
// error messages name keys, runs and ids. It is also true if the callback finds stored data in an edri.v1.OpResult.
func HasUserData(result []byte, quotes func(opResult []byte) bool) bool {
	for f := wire.Walk(result); f.Next(); {
		if f.Number == fieldResultError || f.Number == fieldResults && (isOpError(f.Bytes) || quotes(f.Bytes)) {
			return true
		}
	}
	return false
}

func isOpError(opResult []byte) bool {
	f := wire.Walk(opResult)
	return f.Next() && f.Number == fieldOpError
}
