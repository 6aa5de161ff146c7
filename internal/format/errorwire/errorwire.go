package errorwire

import (
	"math"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Field numbers of edri.v1.Error and edri.v1.Violation.
const (
	errorCode       = 1
	errorMessage    = 2
	errorStream     = 3
	errorExpected   = 4
	errorActual     = 5
	errorPosition   = 6
	errorSize       = 7
	errorMax        = 8
	errorFirst      = 9
	errorLeader     = 10
	errorViolations = 11
	errorRetryAfter = 12

	violationOp    = 1
	violationError = 2
)

// maxErrorDepth bounds errors inside violations inside errors. edri nests once.
const maxErrorDepth = 4

// Append appends the bytes of message edri.v1.Error to dst.
func Append(dst []byte, e *event.Error) []byte {
	dst = wire.AppendBytes(dst, errorCode, string(e.Code))
	dst = wire.AppendBytes(dst, errorMessage, e.Message)
	dst = wire.AppendBytes(dst, errorStream, e.Stream)
	dst = wire.AppendUint(dst, errorExpected, protowire.EncodeZigZag(int64(e.Expected)))
	dst = wire.AppendUint(dst, errorActual, uint64(e.Actual))
	dst = wire.AppendUint(dst, errorPosition, uint64(e.Position))
	dst = wire.AppendUint(dst, errorSize, uint64(e.Size))
	dst = wire.AppendUint(dst, errorMax, uint64(e.Max))
	dst = wire.AppendUint(dst, errorFirst, uint64(e.First))
	dst = wire.AppendBytes(dst, errorLeader, e.Leader)
	dst = wire.AppendUint(dst, errorRetryAfter, uint64(e.RetryAfter))
	for _, v := range e.Violations {
		body := wire.AppendUint(nil, violationOp, uint64(v.Op))
		if v.Err != nil {
			body = protowire.AppendTag(body, violationError, protowire.BytesType)
			body = protowire.AppendBytes(body, Append(nil, v.Err))
		}
		dst = protowire.AppendTag(dst, errorViolations, protowire.BytesType)
		dst = protowire.AppendBytes(dst, body)
	}
	return dst
}

// Decode reads the bytes of message edri.v1.Error. Fields that it does not know are skipped,
// so that an older client understands a newer server.
func Decode(b []byte) (*event.Error, error) {
	return decodeError(b, 0)
}

func decodeError(b []byte, depth int) (*event.Error, error) {
	if depth == maxErrorDepth {
		return nil, event.Errorf(event.CodeInvalid, "error: nested more than %d deep", maxErrorDepth)
	}
	e := &event.Error{}
	for len(b) > 0 {
		num, number, body, n := consumeField(b)
		if n < 0 {
			return nil, event.Errorf(event.CodeInvalid, "error: malformed protobuf")
		}
		b = b[n:]
		switch num {
		case errorCode:
			e.Code = event.Code(body)
		case errorMessage:
			e.Message = string(body)
		case errorStream:
			e.Stream = string(body)
		case errorExpected:
			e.Expected = event.Expected(protowire.DecodeZigZag(number))
		case errorActual:
			e.Actual = event.Revision(number)
		case errorPosition:
			e.Position = event.Position(number)
		case errorSize:
			e.Size = int64(number)
		case errorMax:
			e.Max = int64(number)
		case errorFirst:
			e.First = event.Position(number)
		case errorLeader:
			e.Leader = string(body)
		case errorRetryAfter:
			e.RetryAfter = time.Duration(number)
		case errorViolations:
			v, err := decodeViolation(body, depth)
			if err != nil {
				return nil, err
			}
			e.Violations = append(e.Violations, v)
		}
	}
	return e, nil
}

func decodeViolation(b []byte, depth int) (event.Violation, error) {
	var v event.Violation
	for len(b) > 0 {
		num, number, body, n := consumeField(b)
		if n < 0 {
			return event.Violation{}, event.Errorf(event.CodeInvalid, "violation: malformed protobuf")
		}
		b = b[n:]
		switch num {
		case violationOp:
			if number > math.MaxUint32 {
				return event.Violation{}, event.Errorf(event.CodeInvalid, "violation: op %d has more than 32 bits", number)
			}
			v.Op = int(number)
		case violationError:
			err, bad := decodeError(body, depth+1)
			if bad != nil {
				return event.Violation{}, bad
			}
			v.Err = err
		}
	}
	if v.Err == nil {
		v.Err = &event.Error{}
	}
	return v, nil
}

// consumeField reads one field: its varint in number, its bytes in body. n is negative
// where b is malformed. A field of another wire type comes back as number 0.
func consumeField(b []byte) (num protowire.Number, number uint64, body []byte, n int) {
	num, typ, n := protowire.ConsumeTag(b)
	if n < 0 {
		return 0, 0, nil, n
	}
	var m int
	switch typ {
	case protowire.VarintType:
		number, m = protowire.ConsumeVarint(b[n:])
	case protowire.BytesType:
		body, m = protowire.ConsumeBytes(b[n:])
	default:
		m = protowire.ConsumeFieldValue(num, typ, b[n:])
		num = 0
	}
	if m < 0 {
		return 0, 0, nil, m
	}
	return num, number, body, n + m
}
