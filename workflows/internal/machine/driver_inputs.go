package machine

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
)

// nextIsEntry reports whether the next input comes from the run's inbox, as a signal does, and not from a step.
func (d *Driver) nextIsEntry() bool {
	if len(d.front) > 0 {
		return d.front[0].entry != nil
	}
	// A worker that is giving up the run starts no more steps. If a queue now allows a step to start, leave
	// that input to the next worker.
	return len(d.entries) > 0 && !d.refusedOnce && !(d.draining && d.entries[0].Kind == run.KindPermitGranted)
}

// nextOvertakesUpdate reports whether the code would get the next inbox entry before an earlier update of this call.
// Machine.give postpones updates, so such an entry needs a call of its own.
func (d *Driver) nextOvertakesUpdate() bool {
	if !d.nextIsEntry() || !slices.ContainsFunc(d.m.call.late, func(l late) bool { return l.kind == run.KindUpdate }) {
		return false
	}
	return !slices.Contains([]string{run.KindUpdate, run.KindStepResolved, run.KindPermitGranted, run.KindWorkerLost}, d.entries[0].Kind)
}

// hasRoom reports whether the run's next commit has room for another input.
func (d *Driver) hasRoom(bytes int) bool {
	return len(d.m.recorder.out) < maxFedRecords && bytes < maxFedBytes
}

// giveNext gives the workflow's code the next input, if there is one, and returns how many bytes the input
// adds to the run's next commit.
func (d *Driver) giveNext(a *run.Advance) (bytes int, ok bool) {
	p := pending{result: d.nextJudgement()}
	if p.result == nil {
		p, ok = d.nextInput(a)
		if !ok {
			return 0, false
		}
		d.batch = append(d.batch, p)
	}
	before := len(d.m.recorder.out)
	if p.entry != nil {
		d.giveEntry(p.entry)
	} else {
		d.giveResult(p.result, a)
		bytes = run.EffectsSize(&p.result.Effects)
	}
	for i := range d.m.recorder.out[before:] {
		bytes += d.m.recorder.out[before+i].Size()
	}
	return bytes, true
}

// nextInput takes the run's next waiting input. Inbox entries, such as signals, come before step results, so that the
// workflow's code sees the entries before a result ends the run. One commit may contain the effects of only one step.
func (d *Driver) nextInput(a *run.Advance) (p pending, ok bool) {
	fits := func(res *Result) bool {
		return len(d.batch) == 0 || !res.hasEffects() || !HasEffects(&a.Effects) && run.EffectsSize(&res.Effects) < maxFedBytes
	}
	switch {
	case len(d.front) > 0:
		p = d.front[0]
		d.front = d.front[1:]
	case d.nextIsEntry(): // new inbox entries come after the inputs of a refused commit
		p = pending{entry: &d.entries[0]}
		d.entries = d.entries[1:]
	case len(d.results) > 0 && fits(d.results[0]):
		p = pending{result: d.results[0]}
		d.results = d.results[1:]
		if d.sure > 0 {
			d.sure--
			a.Sure = true
		} else {
			a.Strict = d.run.Rules >= replayrules.AllInputs
		}
	default:
		return p, false
	}
	return p, true
}

func (d *Driver) giveEntry(e *run.Entry) {
	record := run.Record{Entry: e.Number, Kind: e.Kind, Time: e.Time, Data: e.Data}
	if e.Kind == run.KindWorkerLost && d.lossIsStale() {
		record.Reject = &run.Error{Type: run.ErrorWorkerLost, Message: "the worker was lost before the step began"}
	}
	d.m.give(input{kind: e.Kind, time: e.Time, data: e.Data, record: &record})
}

// giveResult passes the result or the heartbeat of a step's attempt to the workflow's code. It does nothing
// if the run no longer waits for that attempt.
func (d *Driver) giveResult(res *Result, a *run.Advance) {
	o := d.m.ops.open[res.Seq]
	if o == nil || o.kind != opStep || o.state != opAsked || o.attempt != res.Attempt {
		return
	}
	if d.repeatAfterConflict(o, res) {
		return
	}
	rec := run.StepRecord{Seq: res.Seq, Name: o.name, Attempt: res.Attempt, Started: res.Began, Result: res.Out, Error: o.attemptError(res.Err), Suspect: res.Suspect}
	if res.Suspect == suspectSpared {
		rec.Attempt = o.sparedAttempt()
	}
	record := run.Record{Kind: run.KindStepCompleted, Time: res.Ended}
	if at := d.m.call.at; !at.IsZero() {
		record.Time = at // so the time that the workflow's code sees needs no separate record
	}
	switch {
	case res.GoesOn && res.Suspect == "" && d.m.recorder.events >= maxHeartbeatEvents:
		return
	case res.GoesOn:
		record.Kind, rec.Heartbeat = run.KindStepHeartbeat, res.Heartbeat
	case res.Postponed && !o.canceled:
		// The timer raises the attempt's number again, so the step loses no attempt.
		record.Kind, record.Do = run.KindStepFailed, run.SetTimer{Seq: o.seq, After: time.Millisecond}
		rec.Attempt, rec.Error, rec.RetryIn = res.Attempt-1, res.Err, time.Millisecond.String()
	case res.Err != nil:
		record.Kind, rec.Stack = run.KindStepFailed, run.NotesOf(res.Err).Stack
		record.Do = failStep(&rec, o, res)
		rec.Error = withLargeResultsAdvice(rec.Error, o)
		if record.Do == nil && !rec.Blocks {
			rec.Asked = d.m.ops.last
		}
		if timer, ok := record.Do.(run.SetTimer); ok && o.step.Options.Retry.Attempts == 0 && d.m.recorder.events >= maxAskedEvents {
			// The history is nearly full. Keep retrying the step, but do not record its failures.
			d.repeat(o, res, timer.After, time.Time{})
			return
		}
	default:
		a.Effects = mergeEffects(a.Effects, res.Effects)
	}
	record.Data = o.stepData(&rec)
	d.m.give(input{kind: record.Kind, time: record.Time, step: &rec, record: &record})
	if rec.Blocks {
		d.m.steps.blocks = append(d.m.steps.blocks, stepBlocked{o.seq, o.name, rec.Error})
	}
}

// failStep decides whether a failed attempt is retried, blocks the run or fails the step, and writes the decision
// into rec. It returns the timer for the retry, or nil.
func failStep(rec *run.StepRecord, o *Op, res *Result) run.Command {
	options := &o.step.Options
	wait, again := options.Retry.again(o.countedAttempts(res), rec.Error, rand.Float64)
	if run.NotesOf(res.Err).RetryIn > 0 {
		wait = min(max(run.NotesOf(res.Err).RetryIn, time.Millisecond), run.MaxTimer)
	}
	if res.Suspect == suspectBlamed {
		wait = o.suspicion.blameWait()
	}
	if limit := options.ScheduleToClose; limit > 0 && res.Ended.Add(wait).After(o.asked.Add(limit)) && again {
		again = false
		if rec.Error.Type != run.ErrorTimeout || rec.Error.Message != TimeoutScheduleToClose {
			rec.Error = NewTimeout(TimeoutScheduleToClose, rec.Error)
		}
	}
	final := rec.Error.Final || slices.Contains(options.Retry.NonRetryable, rec.Error.Type)
	switch {
	case o.m.rules.settles() && refusesResultOf(res.Err, o):
		rec.Error, rec.Blocks, rec.Heartbeat = res.Err, true, res.Heartbeat // no code could undo the step's work
	case o.canceled:
		rec.Blocks = res.Pauses && refusesResultOf(rec.Error, o)
	case again && res.Suspect == suspectBlamed && o.suspicion.blames+1 >= maxBlames:
		rec.Blocks = true
	case again:
		rec.RetryIn, rec.Heartbeat = wait.String(), res.Heartbeat
		return run.SetTimer{Seq: o.seq, After: wait}
	case res.Pauses, res.lasting && FailsAfter(&options.Retry, run.ErrorRefused) == 0, !final && options.Retry.Exhausted == Pause:
		rec.Blocks, rec.Heartbeat = true, res.Heartbeat
	}
	return nil
}

// mergeEffects returns its first argument if that has any effects, and its second argument otherwise.
func mergeEffects(a, b managers.Effects) managers.Effects {
	if HasEffects(&a) {
		return a
	}
	return b
}

// maxHeartbeatEvents is the history length from which heartbeats are no longer recorded. A history can have
// 50,000 events, and the remainder is reserved for the code's operations.
const maxHeartbeatEvents = 10_000
