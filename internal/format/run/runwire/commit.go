package runwire

import (
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	intwire "github.com/edri-io/edri/internal/format/wire"
)

// AdvanceCommit converts a worker's edri.v1.Advancing message to a commit. The commit has the run's progress first,
// and then a step's effects. AdvanceCommit also prepares the answer to the worker, with the numbers of the run and
// of this commit.
func AdvanceCommit(b []byte) (commit []byte, of run.Advanced, err error) {
	advance, effects, err := splitAdvancing(b)
	if err != nil {
		return nil, of, err
	}
	if of, err = nameOfAdvance(advance); err != nil {
		return nil, of, err
	}
	commit = make([]byte, 0, len(advance)+len(effects)+24)
	return append(wire.AppendOp(commit, ops.AdvanceRun, advance, nil), effects...), of, nil
}

// splitAdvancing splits an edri.v1.Advancing into the run's progress (the advance) and a step's effects.
// The effects are encoded as operations of a commit.
func splitAdvancing(b []byte) (advance, effects []byte, err error) {
	f := intwire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&advance)
		case 2:
			if f.WantBytes() {
				effects = wire.AppendMessage(effects, 7, f.Bytes)
			}
		default:
			f.Unknown()
		}
	}
	return advance, effects, f.Err()
}

func nameOfAdvance(b []byte) (of run.Advanced, err error) {
	f := intwire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 2:
			f.SetUint64(&of.Number)
		case 3:
			f.SetUint64(&of.Advance)
		}
	}
	return of, f.Err()
}

// SetOutcome fills in the answer to a worker that has asked to commit a run's progress. Pass the encoded
// edri.v1.CommitResult if the commit was executed, or else the error.
func SetOutcome(of *run.Advanced, result []byte, refused *event.Error) {
	of.Err = whyNoAdvance(refused)
	if refused == nil {
		of.Revision, of.Err = resultOfAdvance(result)
	}
}

// resultOfAdvance reads the result of a commit whose first operation records a run's progress. It returns
// the history's new revision, or the error.
func resultOfAdvance(result []byte) (event.Revision, *event.Error) {
	var r wire.CommitResult
	if err := r.Decode(result); err != nil {
		return 0, event.Errorf(event.CodeInternal, "read the result: %v", err)
	}
	if r.Error == nil {
		if len(r.Ops) == 0 {
			return 0, event.Errorf(event.CodeInternal, "an advance without a result")
		}
		return event.Revision(r.Ops[0].HistoryRevision), nil
	}
	failed, err := errorwire.Decode(r.Error)
	if err != nil {
		return 0, event.Errorf(event.CodeInternal, "read the result: %v", err)
	}
	return 0, whyNoAdvance(failed)
}

// whyNoAdvance returns the error of the first failed operation in a commit of a run's progress. So an error
// about the run itself takes precedence over errors of a step's effects.
func whyNoAdvance(failed *event.Error) *event.Error {
	if failed != nil && len(failed.Violations) > 0 {
		return failed.Violations[0].Err
	}
	return failed
}
