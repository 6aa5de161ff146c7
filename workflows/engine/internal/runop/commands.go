package runop

import (
	"maps"
	"slices"

	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// This file decodes the commands, such as "set a timer", that a worker sends with the history events of a run.

// SetTimer is the decoded protobuf message edri.v1.SetRunTimer.
type SetTimer struct {
	Seq   uint64
	After int64
}

// DecodeSetTimer decodes an edri.v1.SetRunTimer.
func DecodeSetTimer(b []byte) (SetTimer, error) {
	var c SetTimer
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.Seq)
		case 2:
			f.SetInt64(&c.After)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// SendRequest is the decoded protobuf message edri.v1.SendRunRequest.
type SendRequest struct {
	Seq     uint64
	Stream  []byte
	Event   []byte
	Timeout int64
	Call    ids.Hash // the hash that the request shares with its retries; zero if the worker sends none
}

// DecodeSendRequest decodes an edri.v1.SendRunRequest.
func DecodeSendRequest(b []byte) (SendRequest, error) {
	var c SendRequest
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.Seq)
		case 2:
			f.SetBytes(&c.Stream)
		case 3:
			f.SetBytes(&c.Event)
		case 4:
			f.SetInt64(&c.Timeout)
		case 5:
			var call []byte
			f.SetBytes(&call)
			copy(c.Call[:], call)
			if len(call) != len(c.Call) || c.Call.IsZero() {
				f.Failf("call: is no hash")
			}
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// AwaitEvent is the decoded protobuf message edri.v1.AwaitRunEvent.
type AwaitEvent struct {
	Seq                 uint64
	Type, Filter, Match []byte
	After               uint64
	Prefix              []byte // only streams with this prefix match
}

// DecodeAwaitEvent decodes an edri.v1.AwaitRunEvent.
func DecodeAwaitEvent(b []byte) (AwaitEvent, error) {
	var c AwaitEvent
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.Seq)
		case 2:
			f.SetBytes(&c.Type)
		case 3:
			f.SetBytes(&c.Filter)
		case 4:
			f.SetBytes(&c.Match)
		case 5:
			f.SetUint64(&c.After)
		case 6:
			f.SetBytes(&c.Prefix)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// A close policy says what happens to a child when its parent ends. The numbers are those of the protobuf schema.
const (
	CloseTerminate = 0
	CloseCancel    = 1
	CloseAbandon   = 2
	CloseDefault   = 3
)

// CancelsOnClose reports whether a close policy cancels the child of a parent that is not terminated.
func CancelsOnClose(policy uint64) bool { return policy == CloseCancel || policy == CloseDefault }

// StartChild is the decoded protobuf message edri.v1.StartChildRun.
type StartChild struct {
	Seq     uint64
	Start   Start
	OnClose uint32
	// WaitForID delays the start until an ending child of the parent's predecessor has freed the id.
	WaitForID bool
}

// DecodeStartChild decodes an edri.v1.StartChildRun.
func DecodeStartChild(b []byte) (StartChild, error) {
	var c StartChild
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.Seq)
		case 2:
			var m []byte
			f.SetBytes(&m)
			if f.Err() == nil {
				var err error
				c.Start, err = DecodeStart(m)
				f.Fail(err)
			}
		case 3:
			f.SetUint32(&c.OnClose)
		case 4:
			f.SetBool(&c.WaitForID)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// CancelChild is the decoded protobuf message edri.v1.CancelChildRun.
type CancelChild struct {
	Seq    uint64
	Reason []byte
}

// DecodeCancelChild decodes an edri.v1.CancelChildRun.
func DecodeCancelChild(b []byte) (CancelChild, error) {
	var c CancelChild
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.Seq)
		case 2:
			f.SetBytes(&c.Reason)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// FinishUpdate is the decoded protobuf message edri.v1.FinishUpdate.
type FinishUpdate struct{ ID, Result, Failure []byte }

// DecodeFinishUpdate decodes an edri.v1.FinishUpdate.
func DecodeFinishUpdate(b []byte) (FinishUpdate, error) {
	var c FinishUpdate
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&c.ID)
		case 2:
			f.SetBytes(&c.Result)
		case 3:
			f.SetBytes(&c.Failure)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// EndRun is the decoded protobuf message edri.v1.EndRun.
type EndRun struct {
	Status   rows.Status
	Outcome  rows.Outcome
	Next     *Start
	Signals  []Signal
	Insist   bool
	Expected bool
	Carried  uint64 // how many signals the next run has already got; see ../apply/carry.go
	// These fields are not part of the protobuf message. If Kind is set, the state machine records a final event of
	// that kind, with Reason. Reset is true if the run ends because a reset replaces it.
	Kind, Reason string
	Reset        bool
}

// DecodeEnd decodes an edri.v1.EndRun.
func DecodeEnd(b []byte) (EndRun, error) {
	var c EndRun
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			if f.Within(uint64(len(rows.Statuses) - 1)) {
				c.Status = rows.Status(f.Value)
			}
		case 2:
			f.SetBytes(&c.Outcome.Result)
		case 3:
			f.SetBytes(&c.Outcome.Failure)
		case 4:
			var m []byte
			f.SetBytes(&m)
			if f.Err() == nil {
				next, err := DecodeStart(m)
				f.Fail(err)
				c.Next = &next
			}
		case 5:
			if f.WantBytes() {
				s, err := decodeSignal(f.Bytes)
				f.Fail(err)
				c.Signals = append(c.Signals, s)
			}
		case 6:
			f.SetBool(&c.Insist)
		case 7:
			f.SetUint64(&c.Carried)
		case 8:
			f.SetBool(&c.Expected)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// AskPermit is the decoded protobuf message edri.v1.AskPermit.
type AskPermit struct {
	Seq      uint64
	Queue    Queue
	Key      []byte
	Priority uint32
}

// DecodeAskPermit decodes an edri.v1.AskPermit.
func DecodeAskPermit(b []byte) (AskPermit, error) {
	var c AskPermit
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.Seq)
		case 2:
			c.Queue.declare(&f)
		case 3:
			f.SetBytes(&c.Key)
		case 4:
			f.SetUint32(&c.Priority)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// Sending is a decoded edri.v1.RunSend, by which a run starts another run, sends a signal or delays an event.
type Sending struct {
	Seq  uint64
	Op   uint32 // ops.StartRun, SignalRun or AppendLater
	Body []byte
}

// DecodeSending decodes an edri.v1.RunSend.
func DecodeSending(b []byte) (Sending, error) {
	var c Sending
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1:
			f.SetUint64(&c.Seq)
		case c.Op == 0 && (f.Number == ops.StartRun || f.Number == ops.SignalRun || f.Number == ops.AppendLater):
			c.Op = f.Number
			f.SetBytes(&c.Body)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// ParseMatch parses the conditions of a wait for an event: a JSON object that maps field names to required strings. It
// also returns the name that sorts first, and its value. The waiting run is indexed under that pair.
func ParseMatch(text []byte) (match map[string]string, name, want string, err error) {
	if noMatch(text) {
		return nil, "", "", nil
	}
	match, ok := map[string]string{}, true
	object := jsonread.Members(text, func(name, v jsonread.Value) {
		switch v.Kind {
		case '"':
			match[name.Text()] = v.Text()
		case 'n':
			match[name.Text()] = ""
		default:
			ok = false
		}
	})
	if !object || !ok {
		return nil, "", "", check.Invalid("match: is no JSON object of texts")
	}
	for _, name := range slices.Sorted(maps.Keys(match)) {
		return match, name, match[name], nil
	}
	return nil, "", "", nil
}

// noMatch reports whether a wait for an event requires no field values, because its JSON is empty or null.
func noMatch(text []byte) bool {
	r := jsonread.Reader{Rest: text}
	return len(text) == 0 || r.Value().Kind == 'n' && r.Ended()
}
