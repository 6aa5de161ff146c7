package runop

import (
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// These policies say what a start does if its id belongs to an ended run (reuse) or to a running run (conflict). The
// numbers are those of the protobuf schema.
const (
	ReuseAlways   = 0
	ReuseIfFailed = 1
	ReuseNever    = 2

	conflictFail      = 0
	ConflictUse       = 1
	ConflictTerminate = 2
)

// Start is the decoded protobuf message edri.v1.StartRun. Its byte slices share memory with the encoded message.
type Start struct {
	ID, Type                []byte
	Version                 uint32
	Input, Attributes, Memo []byte // each is encoded as JSON
	Reuse, Conflict         uint32
	SameWorkflow            bool
	Delay, Timeout          int64
	Correlation, Cause      []byte
	Signal                  *Signal
	Priority                uint32
	PassSignal              bool
	Encoded                 []byte // the whole message, so that the start can be repeated
	Trace                   Trace
}

// Signal is the decoded protobuf message edri.v1.RunSignal.
type Signal struct {
	Name, Input []byte
	Actor       string // the sender; set only if a reset passes on a pending signal
}

// WithNote is an operation that consists of a run and a note: cancel, terminate, retry, dismiss or delete.
type WithNote struct {
	rows.Target
	Note []byte
}

// SignalRun is the decoded protobuf message edri.v1.SignalRun.
type SignalRun struct {
	rows.Target
	Signal *Signal
}

// Update is the decoded protobuf message edri.v1.UpdateRun.
type Update struct {
	rows.Target
	UpdateID, Name, Input []byte
	SameName              bool
}

// Pause is the decoded protobuf message edri.v1.PauseRun.
type Pause struct {
	rows.Target
	Paused bool
	Note   []byte
}

// Reset is the decoded protobuf message edri.v1.ResetRun.
type Reset struct {
	rows.Target
	Revision   uint64
	Reason     []byte
	Drop       bool
	Signals    []Signal   // the signals that arrived after Revision
	Through    uint64     // the history's last revision when Signals was collected
	Failures   []uint64   // the revisions of the failures that a replay must ignore
	Children   [][]byte   // the completion data of children that are not started again
	Attributes []byte     // the values at Revision of the attributes that changed later
	Spawns     []byte     // independent runs whose starts the reset discards; see ../apply/spawn.go
	Retry      *RetryPlan // nil for a plain reset
	Decisions  *Decisions // guards against an outdated plan; nil in entries from before feature.RepairRisks

	// Accept has the risks of this repair that the caller has accepted. It is empty in the retry of a child, and in entries
	// from before feature.AuditedRisks.
	Accept run.Risks
}

// Repairs reports whether the reset discards failures or passes results to the new run. The new run then needs a worker
// that knows replayrules.Repaired.
func (o *Reset) Repairs() bool {
	return len(o.Failures) > 0 || len(o.Children) > 0 || o.Retry != nil && len(o.Retry.Entries) > 0
}

// DecodeStart decodes an edri.v1.StartRun.
func DecodeStart(b []byte) (Start, error) {
	o := Start{Encoded: b}
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.ID)
		case 2:
			f.SetBytes(&o.Type)
		case 3:
			f.SetUint32(&o.Version)
		case 4:
			f.SetBytes(&o.Input)
		case 5:
			f.SetUint32(&o.Reuse)
		case 6:
			f.SetUint32(&o.Conflict)
		case 7:
			f.SetInt64(&o.Delay)
		case 8:
			f.SetInt64(&o.Timeout)
		case 9:
			f.SetBytes(&o.Attributes)
		case 10:
			f.SetBytes(&o.Memo)
		case 11:
			f.SetBytes(&o.Correlation)
		case 12:
			var s []byte
			f.SetBytes(&s)
			if f.Err() == nil {
				decoded, err := decodeSignal(s)
				f.Fail(err)
				o.Signal = &decoded
			}
		case 13:
			f.SetUint32(&o.Priority)
		case 14:
			f.SetBytes(&o.Trace.Parent)
		case 15:
			f.SetBytes(&o.Trace.State)
		case 16:
			f.SetBytes(&o.Cause)
		case 17:
			f.SetBool(&o.SameWorkflow)
			if !o.SameWorkflow { // an older node could not decode the field
				f.Failf("same_workflow: is given as false")
			}
		case 30:
			f.SetBool(&o.PassSignal)
			if !o.PassSignal {
				f.Failf("pass_signal: is given as false")
			}
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func decodeSignal(b []byte) (Signal, error) {
	var s Signal
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&s.Name)
		case 2:
			f.SetBytes(&s.Input)
		default:
			f.Unknown()
		}
	}
	return s, f.Err()
}

// DecodeSignalRun decodes an edri.v1.SignalRun.
func DecodeSignalRun(b []byte) (SignalRun, error) {
	var o SignalRun
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.Field(&f), o.FollowField(&f):
		case f.Number == 3:
			var s []byte
			f.SetBytes(&s)
			if f.Err() == nil {
				decoded, err := decodeSignal(s)
				f.Fail(err)
				o.Signal = &decoded
			}
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// DecodeUpdate decodes an edri.v1.UpdateRun.
func DecodeUpdate(b []byte) (Update, error) {
	var o Update
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.Field(&f), o.FollowField(&f):
		case f.Number == 3:
			f.SetBytes(&o.UpdateID)
		case f.Number == 20:
			f.SetBool(&o.SameName)
			if !o.SameName { // an older node could not decode the field
				f.Failf("same_name: is given as false")
			}
		case f.Number == 4:
			f.SetBytes(&o.Name)
		case f.Number == 5:
			f.SetBytes(&o.Input)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// DecodeCancel decodes an edri.v1.CancelRun.
func DecodeCancel(b []byte) (WithNote, error) { return decodeNote(b, true) }

// DecodeNote reads an edri.v1.TerminateRun, DismissRun or DeleteRun.
func DecodeNote(b []byte) (WithNote, error) { return decodeNote(b, false) }

func decodeNote(b []byte, mayFollow bool) (WithNote, error) {
	var o WithNote
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.Field(&f), mayFollow && o.FollowField(&f):
		case f.Number == 3:
			f.SetBytes(&o.Note)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// DecodePause decodes an edri.v1.PauseRun.
func DecodePause(b []byte) (Pause, error) {
	var o Pause
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.Field(&f):
		case f.Number == 3:
			f.SetBool(&o.Paused)
		case f.Number == 4:
			f.SetBytes(&o.Note)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// DecodeReset decodes an edri.v1.ResetRun.
func DecodeReset(b []byte) (Reset, error) { return decodeResetAt(b, 0) }

func decodeResetAt(b []byte, depth int) (Reset, error) {
	var o Reset
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.Field(&f):
		case f.Number == 3:
			f.SetUint64(&o.Revision)
		case f.Number == 4:
			f.SetBytes(&o.Reason)
		case f.Number == 5:
			f.SetBool(&o.Drop)
		case f.Number == 6 && f.WantBytes():
			s, err := decodeSignal(f.Bytes)
			f.Fail(err)
			o.Signals = append(o.Signals, s)
		case f.Number == 7:
			f.SetUint64(&o.Through)
		case f.Number == 8:
			f.Each(func(revision uint64) error {
				o.Failures = append(o.Failures, revision)
				return nil
			})
		case f.Number == 9 && f.WantBytes():
			o.Children = append(o.Children, f.Bytes)
		case f.Number == 10:
			f.SetBytes(&o.Attributes)
		case f.Number == 11:
			o.Retry = decodePlan(&f, depth)
		case f.Number == 12:
			f.SetBytes(&o.Spawns)
		case f.Number == 13:
			o.Decisions = decodeDecisions(&f)
		case f.Number == 14 && depth == 0 && f.WantBytes():
			risk, err := run.ParseRisks(string(f.Bytes))
			f.Fail(err)
			o.Accept |= risk
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// Lost names a run whose worker is gone. Advance identifies the run's last commit that the leader knew of. If the run
// has made progress since then, the state machine ignores the report.
type Lost struct{ Number, Advance uint64 }

// EncodeLose encodes the leader's operation lose_runs. Field 1 is repeated, with one message for each run.
func EncodeLose(list []Lost) []byte {
	var b []byte
	for _, l := range list {
		b = wire.AppendMessage(b, 1, wire.AppendUint(wire.AppendUint(nil, 1, l.Number), 2, l.Advance))
	}
	return b
}

// DecodeLose decodes the result of EncodeLose.
func DecodeLose(b []byte) ([]Lost, error) {
	var list []Lost
	f := wire.Walk(b)
	for f.Next() {
		if f.Number != 1 || !f.WantBytes() {
			f.Unknown()
			break
		}
		var l Lost
		g := wire.Walk(f.Bytes)
		for g.Next() {
			switch g.Number {
			case 1:
				g.SetUint64(&l.Number)
			case 2:
				g.SetUint64(&l.Advance)
			default:
				g.Unknown()
			}
		}
		f.Fail(g.Err())
		list = append(list, l)
	}
	return list, f.Err()
}

// Trace is the trace context of an operation that starts a run or commits its progress. The state machine creates no
// span. It only copies the context into the first event of a history, where workers read it.
type Trace struct{ Parent, State []byte }

// Given reports whether the operation carries a trace context.
func (t Trace) Given() bool { return len(t.Parent)+len(t.State) > 0 }
