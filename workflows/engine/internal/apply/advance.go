package apply

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// advance executes the operation advance_run, by which a worker commits the progress of a run.
//
// It fails if another such commit came first, or if a limit is exceeded. It also fails if the run has ended, has moved
// to another workflow version, or would end before its code has seen an input such as a signal (strict.go).
func (x *execution) advance(o runop.Advance) ([]byte, error) {
	result, err := x.advanceRun(o)
	return result, markAdvanceError(o.ID, err)
}

// markAdvanceError adds the name of the run's history stream to an error of the operation advance_run. The worker can
// then tell this error from an error of the effects in the same commit.
func markAdvanceError(id []byte, err error) error {
	if refused, ok := errors.AsType[*event.Error](err); ok && refused.Stream == "" {
		refused.Stream = run.HistoryStream(string(id))
	}
	return err
}

func (x *execution) advanceRun(o runop.Advance) ([]byte, error) {
	r, err := x.runs.find(o.Target)
	if err != nil {
		return nil, err
	}
	switch {
	case r.Advance == o.Advance && r.Nonce == o.Nonce:
		return advanced(r), nil // This is a repeat of a commit that was already applied.
	case r.Status != rows.StatusRunning:
		return nil, event.Errorf(event.CodeRunEnded, "run %s has ended: %s", r.Name(), r.Status)
	case r.Advance+1 != o.Advance:
		return nil, event.Errorf(event.CodeRevisionConflict, "run %s has come to advance %d; %d does not follow", r.Name(), r.Advance, o.Advance)
	}
	if o.Version != 0 && o.Version != r.Version {
		return nil, event.Errorf(event.CodeRevisionConflict, "run %s begins with version %d, and not %d", r.Name(), r.Version, o.Version)
	}
	if err := refuseUnseen(x.tx, r, &o); err != nil {
		return nil, err
	}
	if err := takeRules(r, o.Rules); err != nil {
		return nil, err
	}
	if err := cmp.Or(unread.Count(x.tx, r, &o), failures.TakeUnfinished(x.tx, r, &o), takeGracePeriod(x.tx, r, o.GracePeriod)); err != nil {
		return nil, err
	}
	r.Advance, r.Nonce, r.Dirty, r.Came = o.Advance, o.Nonce, true, r.Last
	r.Marks &= rows.MarkKept
	x.trace = o.Trace
	x.waits.ForgetLateEvent()
	r.Set(rows.FlagBusy, o.Busy)
	r.Unreceived, r.UnreceivedBytes, r.Signals = o.Unreceived, o.UnreceivedBytes, o.Signals
	for i := range o.Records {
		if err := x.advanceBy(r, &o.Records[i]); err != nil {
			return nil, err
		}
	}
	x.noteEndedRequests(r)
	if len(o.Carry) > 0 {
		if err := x.carrier().carry(r, o.Carry, o.CarryFrom); err != nil {
			return nil, err
		}
	}
	if err := offerDeferredUpdates(x.tx, r, &o); err != nil {
		return nil, err
	}
	if r.Marked(rows.MarkNewEvent|rows.MarkHolding) && !moreFollows(&o) {
		if err := waits.CodeWaits(x.tx, r); err != nil {
			return nil, err
		}
	}
	if o.Block != nil && r.Status == rows.StatusRunning {
		err = x.block(r, o.Block.Reason, o.Block.Details)
	}
	return advanced(r), err
}

// moreFollows reports whether the worker's next commit has further records from the same inputs.
func moreFollows(o *runop.Advance) bool {
	return o.Busy && slices.ContainsFunc(o.Records, func(r runop.Record) bool {
		return slices.Contains(strings.Fields(string(r.Calls)), ids.MoreFollows)
	})
}

func (x *execution) advanceBy(r *rows.Run, o *runop.Record) error {
	if r.Status != rows.StatusRunning {
		return event.Errorf(event.CodeInvalid, "records: there is one after the end")
	}
	if o.Entry != 0 {
		if err := x.waits.PassLateEvent(r, o.Entry); err != nil {
			return err
		}
		return x.consume(r, o)
	}
	if o.Do == runop.DoEnd {
		return x.endOp(r, o)
	}
	if err := checkHistoryRoom(x.tx, r, o); err != nil {
		return err
	}
	if err := recordWith(x.tx, r, string(o.Kind), o.Time, dataOf(o), callsAttribute(o)); err != nil {
		return err
	}
	if err := cmp.Or(x.noteStep(r, o), x.noteRequest(r, string(o.Kind), o.Data)); err != nil {
		return err
	}
	if kind := string(o.Kind); r.Marked(rows.MarkNewKinds) && (kind == run.KindStepCompleted || kind == run.KindStepFailed) {
		if err := x.permits.DropPermit(r, jsonread.NumberOf(o.Data, "seq")); err != nil {
			return err
		}
	}
	if r.Marked(rows.MarkRetried) {
		if kept, err := x.askAgain(r, o); kept || err != nil {
			return err
		}
	}
	return x.do(r, o)
}

// consume moves a run's next pending input, such as a signal, into its history, unless the worker rejects the input.
func (x *execution) consume(r *rows.Run, o *runop.Record) error {
	if o.Entry != r.Read+1 || !r.Unread() {
		return event.Errorf(event.CodeInvalid, "records: entry %d of run %s is not the next; it has consumed %d of %d", o.Entry, r.Name(), r.Read, r.Last)
	}
	key := r.ReadNext()
	e, err := rows.ReadEntry(x.tx, key)
	if err != nil {
		return err
	}
	if string(e.Kind) == run.KindUpdate && defers(x.tx, o.Reject) {
		return nil
	}
	rows.RemoveEntry(x.tx, r, key, &e)
	if len(o.Reject) > 0 && string(e.Kind) == run.KindPermitGranted {
		return x.permits.RejectGrant(r, &e)
	}
	if len(o.Reject) > 0 && string(e.Kind) == run.KindWorkerLost && x.tx.Feature() >= feature.SafeDeploys {
		return nil
	}
	if len(o.Reject) > 0 {
		id, ok := updateID(&e)
		if !ok {
			return event.Errorf(event.CodeInvalid, "records: entry %d is no update, and cannot be rejected", o.Entry)
		}
		return answerUpdate(x.tx, r, id, rows.Outcome{Failure: rows.Clone(o.Reject)})
	}
	if err := checkHistoryRoom(x.tx, r, o); err != nil {
		return err
	}
	if string(e.Kind) == run.KindStepResolved {
		x.tx.Note(note.Step{Number: r.Number, Seq: jsonread.NumberOf(e.Data, "seq")})
		if err := failures.DropFailing(x.tx, r, jsonread.NumberOf(e.Data, "seq")); err != nil {
			return err
		}
	}
	if err := x.noteRequest(r, string(e.Kind), e.Data); err != nil {
		return err
	}
	return recordAs(x.tx, actorOf(x.tx, &e), r, string(e.Kind), e.Time, e.Data, callsAttribute(o))
}

// do executes the command, such as "set a timer", that a worker has sent with a new history event.
func (x *execution) do(r *rows.Run, o *runop.Record) error {
	switch o.Do {
	case runop.DoNothing:
		return nil
	case runop.DoCancelTimer:
		return x.cancelStepTimer(r, o.Seq)
	case runop.DoDropRequest:
		return x.calls.DropRequest(r, o.Seq)
	case runop.DoDropEvent:
		return cmp.Or(waits.DropLateWait(x.tx, r, o.Seq), waits.Drop(x.tx, r, o.Seq))
	case runop.DoDropPermit:
		return x.permits.DropPermit(r, o.Seq)
	case runop.DoAskPermit:
		return command(x, r, o, runop.DecodeAskPermit, func(x *execution, r *rows.Run, c runop.AskPermit) error { return x.permits.AskPermit(r, c, o.Data) })
	case runop.DoSend:
		return command(x, r, o, runop.DecodeSending, (*execution).send)
	case runop.DoSetAttributes:
		return changeAttributes(x.tx, r, o.Command)
	case runop.DoSetTimer:
		return command(x, r, o, runop.DecodeSetTimer, (*execution).setStepTimer)
	case runop.DoSendRequest:
		return command(x, r, o, runop.DecodeSendRequest, func(x *execution, r *rows.Run, c runop.SendRequest) error { return x.calls.SendRequest(r, c) })
	case runop.DoAwaitEvent:
		return command(x, r, o, runop.DecodeAwaitEvent, func(x *execution, r *rows.Run, c runop.AwaitEvent) error { return x.waits.AwaitNext(r, c, o.Data) })
	case runop.DoStartChild:
		return x.askChild(r, o.Command, false)
	case runop.DoCancelChild:
		return command(x, r, o, runop.DecodeCancelChild, (*execution).cancelChild)
	case runop.DoFinishUpdate:
		return command(x, r, o, runop.DecodeFinishUpdate, func(x *execution, r *rows.Run, c runop.FinishUpdate) error {
			return answerUpdate(x.tx, r, c.ID, rows.Outcome{Result: c.Result, Failure: c.Failure})
		})
	}
	return fmt.Errorf("a record does %d", o.Do)
}

// command decodes and executes the command that a worker has sent with a new history event. runop.AdvanceChecker has
// already validated the command.
func command[T any](x *execution, r *rows.Run, o *runop.Record, decode func([]byte) (T, error), execute func(*execution, *rows.Run, T) error) error {
	c, err := decode(o.Command)
	if err != nil {
		return fmt.Errorf("a record does %d: %v", o.Do, err)
	}
	return execute(x, r, c)
}
