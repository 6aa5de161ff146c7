package apply

import (
	"bytes"
	"cmp"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// complete executes complete_step, by which a person sets the result of a step. It resumes a run that failed steps have
// paused. The run pauses again if other failed steps remain.
func (x *execution) complete(o runop.Complete) ([]byte, error) {
	r, err := x.runs.running(o.Target)
	if err != nil {
		return nil, err
	}
	end := uint64(r.History[len(r.History)-1].To)
	switch {
	case isIdle(x.tx, r) && r.Queued():
		return nil, event.Errorf(event.CodeCheckFailed, "run %s waits for its permit, and has no step yet", r.Name())
	case isIdle(x.tx, r):
		return nil, event.Errorf(event.CodeCheckFailed, "run %s waits for its delay, and has no step yet", r.Name())
	case o.Through != 0 && o.Through != end:
		return nil, &event.Error{
			Code: event.CodeRevisionConflict, Message: "the run has gone on since its open steps were looked at",
			Stream: run.HistoryStream(string(r.ID)), Expected: event.Expected(o.Through), Actual: event.Revision(end),
		}
	}
	var data jsonwrite.Object
	if o.Seq != 0 {
		data.Number("seq", o.Seq)
	}
	data.Text("name", o.Step).JSON("result", o.Result).JSON("error", o.Failure).Text("reason", o.Note)
	if err := deliverMail(x.tx, x.tx.Actor(), r, run.KindStepResolved, data.Done()); err != nil {
		return nil, err
	}
	r.Marks |= rows.MarkRepaired
	if !r.Is(rows.FlagBlocked) {
		return changed(r), nil
	}
	d, err := rows.ReadDetails(x.tx, r.Number)
	if err == nil && string(d.Note) == history.PausedByStep {
		err = x.pauser().setPaused(r, run.KindResumed, false, o.Note, nil)
	}
	return changed(r), err
}

// noteStep examines a new history event for the result of a step attempt. It tells this node about the step's retries,
// and updates the rows that list failing steps.
func (x *execution) noteStep(r *rows.Run, o *runop.Record) error {
	n := note.Step{Number: r.Number}
	blocks := false
	switch string(o.Kind) {
	case run.KindTimerCanceled: // The timer may be the retry delay of a step.
		n.Seq = o.Seq
	case run.KindStepCompleted, run.KindStepFailed:
		x.m.Meter.TimeStep(o)
		if string(o.Kind) == run.KindStepCompleted && !r.Marked(rows.MarkFailing) && isFirstAttempt(o) {
			return nil
		}
		if string(o.Kind) == run.KindStepFailed {
			x.m.Meter.Failures.Add(1)
			blocks = string(jsonread.Member(o.Data, "blocks").Raw) == "true"
		}
		n.Seq = jsonread.NumberOf(o.Data, "seq")
		n.Again = o.Do == runop.DoSetTimer
		if n.Again || blocks {
			n.Attempt = jsonread.NumberOf(o.Data, "attempt")
		}
	default:
		return nil
	}
	x.tx.Note(n)
	if n.Again || blocks {
		name := history.CutText(jsonread.Member(o.Data, "name").Text())
		failure := history.CutText(history.ErrorText(jsonread.Member(o.Data, "error").Raw))
		failures.PutFailing(x.tx, r, failures.FailingStep{Seq: n.Seq, Name: name, Attempts: n.Attempt, Error: failure})
		return nil
	}
	return failures.DropFailing(x.tx, r, n.Seq)
}

// isFirstAttempt reports whether a step's record is of attempt 1. Workers write that number before the result, which
// may be large, so the result is seldom parsed.
//
// This shortcut may misjudge a record that has the number twice. Without a timer, that changes only a note in the
// leader's memory, and never a row.
func isFirstAttempt(o *runop.Record) bool {
	before, _, found := bytes.Cut(o.Data, []byte(`,"attempt":1,`))
	if found && bytes.LastIndexByte(before, '{') == 0 && o.Do != runop.DoSetTimer {
		return true
	}
	return jsonread.NumberOf(o.Data, "attempt") <= 1
}

// retryStep executes retry_step, which fires the retry timers of failing steps now. It cannot end a sleep, because a
// sleep is never listed as a failing step.
func (x *execution) retryStep(o runop.RetryStep) ([]byte, error) {
	r, err := x.runs.running(o.Target)
	if err != nil {
		return nil, err
	}
	keys, err := failures.FailingKeys(x.tx, r)
	if err != nil {
		return nil, err
	}
	fired := false
	for _, key := range keys {
		seq := rows.LastNumber(key)
		if o.Seq != 0 && seq != o.Seq {
			continue
		}
		timer, err := x.tx.Get(rows.PairKey(rows.KindTimer, r.Number, seq))
		if err != nil {
			return nil, err
		}
		if timer == nil {
			continue // The step is running, or it has paused the run.
		}
		if err := cmp.Or(x.timers.Cancel(timer), runtimers.StepFired(x.tx, r, r.Number, seq)); err != nil {
			return nil, err
		}
		fired = true
	}
	switch {
	case fired:
		return changed(r), nil
	case o.Seq != 0:
		return nil, event.Errorf(event.CodeCheckFailed, "run %s has no step %d that waits for its next attempt", r.Name(), o.Seq)
	}
	return nil, event.Errorf(event.CodeCheckFailed, "run %s has no step that waits for its next attempt", r.Name())
}
