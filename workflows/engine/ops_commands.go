package engine

import (
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
)

// The commands that the records of an advance carry.

// setTimer is an edri.v1.SetRunTimer.
type setTimer struct {
	seq   uint64
	after int64
}

func decodeSetTimer(b []byte) (setTimer, error) {
	var c setTimer
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.seq)
		case 2:
			f.SetInt64(&c.after)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// sendRequest is an edri.v1.SendRunRequest.
type sendRequest struct {
	seq     uint64
	stream  []byte
	event   []byte
	timeout int64
	call    ids.Hash // zero: the run has counted ids
}

func decodeSendRequest(b []byte) (sendRequest, error) {
	var c sendRequest
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.seq)
		case 2:
			f.SetBytes(&c.stream)
		case 3:
			f.SetBytes(&c.event)
		case 4:
			f.SetInt64(&c.timeout)
		case 5:
			var call []byte
			f.SetBytes(&call)
			copy(c.call[:], call)
			if len(call) != len(c.call) || c.call.IsZero() {
				f.Failf("call: is no hash")
			}
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// awaitEvent is an edri.v1.AwaitRunEvent.
type awaitEvent struct {
	seq                uint64
	typ, filter, match []byte
	after              uint64
	prefix             []byte // of streams
}

func decodeAwaitEvent(b []byte) (awaitEvent, error) {
	var c awaitEvent
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.seq)
		case 2:
			f.SetBytes(&c.typ)
		case 3:
			f.SetBytes(&c.filter)
		case 4:
			f.SetBytes(&c.match)
		case 5:
			f.SetUint64(&c.after)
		case 6:
			f.SetBytes(&c.prefix)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// The close policies of children, with their numbers in the schema.
const (
	closeTerminate = 0
	closeCancel    = 1
	closeAbandon   = 2
)

// startChild is an edri.v1.StartChildRun.
type startChild struct {
	seq     uint64
	start   startOp
	onClose uint32
}

func decodeStartChild(b []byte) (startChild, error) {
	var c startChild
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.seq)
		case 2:
			var m []byte
			f.SetBytes(&m)
			if f.Err() == nil {
				var err error
				c.start, err = decodeStart(m)
				f.Fail(err)
			}
		case 3:
			f.SetUint32(&c.onClose)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// cancelChild is an edri.v1.CancelChildRun.
type cancelChild struct {
	seq    uint64
	reason []byte
}

func decodeCancelChild(b []byte) (cancelChild, error) {
	var c cancelChild
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.seq)
		case 2:
			f.SetBytes(&c.reason)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// finishUpdate is an edri.v1.FinishUpdate.
type finishUpdate struct{ id, result, failure []byte }

func decodeFinishUpdate(b []byte) (finishUpdate, error) {
	var c finishUpdate
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&c.id)
		case 2:
			f.SetBytes(&c.result)
		case 3:
			f.SetBytes(&c.failure)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// endRun is an edri.v1.EndRun.
type endRun struct {
	status   status
	outcome  outcome
	next     *startOp
	signals  []signal
	insist   bool
	expected bool
	carried  uint64 // signals that went ahead, see carry.go
	// Not of the message. kind is that of the event which says so, where that is not in the
	// history already, with the reason; reset: another run takes over.
	kind, reason string
	reset        bool
}

func decodeEnd(b []byte) (endRun, error) {
	var c endRun
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			if f.Within(uint64(len(statuses) - 1)) {
				c.status = status(f.Value)
			}
		case 2:
			f.SetBytes(&c.outcome.result)
		case 3:
			f.SetBytes(&c.outcome.failure)
		case 4:
			var m []byte
			f.SetBytes(&m)
			if f.Err() == nil {
				next, err := decodeStart(m)
				f.Fail(err)
				c.next = &next
			}
		case 5:
			if f.WantBytes() {
				s, err := decodeSignal(f.Bytes)
				f.Fail(err)
				c.signals = append(c.signals, s)
			}
		case 6:
			f.SetBool(&c.insist)
		case 7:
			f.SetUint64(&c.carried)
		case 8:
			f.SetBool(&c.expected)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}
