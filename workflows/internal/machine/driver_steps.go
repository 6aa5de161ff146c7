package machine

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/managers"
)

// Attempts are the attempts of a run's steps that wait or run on this worker.
type Attempts interface {
	Len() int
	// Has reports whether a step has an attempt, and HasBegun whether that attempt has stopped waiting.
	Has(seq uint64) bool
	HasBegun(seq uint64) bool
	// HasFreeSlot reports whether the worker has room for another step.
	HasFreeSlot() bool

	// Follow reports whether the attempt exists already. It interrupts the attempt if the step is canceled.
	Follow(DueStep) bool
	Begin(DueStep)
	// DropUnless drops the attempts of the steps that are no longer open.
	DropUnless(isOpen func(seq uint64) bool)
	// Withdraw drops the waiting attempts that another worker can begin instead.
	Withdraw()
	// Pin is called before the start of an at-most-once step is recorded, because the step must then run here. It
	// reports false if the worker is already moving to another host.
	Pin() bool

	// ReleaseHeld lets the attempts begin that wait for the commit of their effect ids. DropHeld drops them.
	ReleaseHeld()
	DropHeld()
	// TellCommitted says that all results so far are committed.
	TellCommitted()
	// Forget says that an SDK need no longer keep an attempt's result.
	Forget(*foreign.Attempt)
}

// DueStep describes the attempt of a step that the workflow's code waits for.
type DueStep struct {
	Seq     uint64
	Attempt int
	Call    *stepCall
	IDs     effectIDs
	Memo    json.RawMessage
	Around  []managers.Middleware
	Asked   time.Time       // when the ScheduleToClose timeout started
	Before  json.RawMessage // the last heartbeat details of earlier attempts, or nil

	// Canceled is true if the code has canceled the step, and TimedOut if a hard timeout has done so.
	Canceled, TimedOut bool
	// Unrecorded is true if the history still lacks effect ids.
	Unrecorded bool

	// After is the backoff before an attempt whose preceding failure is not recorded.
	After time.Duration
	// FirstBegan is when the attempt's first call began. It is zero unless the attempt is repeated after a conflict.
	FirstBegan time.Time

	// These fields say whether the step may have crashed earlier workers; see step_suspects.go.
	Losses                        int
	Suspect, Blamed, MayHaveBegun bool
}

func (d *Driver) dueStep(o *Op) DueStep {
	m := d.m
	s := DueStep{
		Seq: o.seq, Attempt: o.attempt, Call: o.step, IDs: m.calls.effectIDs(o), Memo: m.begun.Memo, Around: m.def.Options.Around,
		Asked: o.asked, Before: o.heartbeat, Canceled: o.canceled, TimedOut: o.timedOut, Unrecorded: len(m.calls.ids.unrecorded) > 0,
	}
	if d.triesSuspects() {
		s.Losses, s.Suspect, s.Blamed, s.MayHaveBegun = o.suspicion.losses, o.isSuspect(), o.suspicion.blames > 0, o.mayHaveBegun()
	}
	return s
}

// repeat begins an attempt again without recording its failure, because the history is nearly full, or because the
// failure was a decider's conflict.
func (d *Driver) repeat(o *Op, failed *Result, after time.Duration, firstBegan time.Time) {
	s := d.dueStep(o)
	s.After, s.FirstBegan = after, firstBegan
	if failed.Heartbeat != nil {
		s.Before = failed.Heartbeat
	}
	d.attempts.Begin(s)
}

// StartAndCancelSteps starts and cancels the steps for which the workflow's code has requested it (stepStates.todo). It
// reports whether another commit is due, for example because a step has failed at once.
func (d *Driver) StartAndCancelSteps() (again bool) {
	d.attempts.TellCommitted()
	todo := d.m.steps.todo
	d.m.steps.todo, d.announced = nil, false
	if d.m.steps.resolved {
		d.attempts.DropUnless(func(seq uint64) bool { return d.m.ops.open[seq] != nil }) // an operator has set their results
	}
	for _, o := range todo {
		if o.done || o.state != opAsked {
			continue
		}
		switch {
		case d.attempts.Follow(d.dueStep(o)):
		case o.lost && d.refusedOnce:
			// The cluster has refused the commit with the step's result. The run stays paused, and shows that cause.
		case o.lost:
			d.results = append(d.results, d.resultOf(o, outcomeUnknown(o.name)))
			again = true
		case o.canceled:
			d.results = append(d.results, d.resultOf(o, run.Cancellation(NotUnderWay)))
			again = true
		case o.step.Once() && len(d.m.recorder.out) > 0:
			// The step must wait until its start is recorded; see recordable.
			d.m.steps.todo = append(d.m.steps.todo, o)
		case d.draining && !o.step.Once():
			// Leave the step to the next worker. An at-most-once step must run here, because its start is recorded.
		default:
			d.attempts.Begin(d.dueStep(o))
		}
	}
	if len(d.m.calls.ids.unrecorded) == 0 {
		d.attempts.ReleaseHeld()
	}
	return again || d.idsDue
}

// Result is the outcome of a step's attempt, or a report of its progress.
type Result struct {
	Seq          uint64
	Attempt      int
	Began, Ended time.Time
	Out          json.RawMessage
	Err          *run.Error
	Effects      managers.Effects
	Heartbeat    json.RawMessage  // the latest heartbeat details
	GoesOn       bool             // the attempt has not ended, or its end does not count
	Postponed    bool             // an at-most-once step has not begun, and is left to the next host
	Pauses       bool             // err pauses the run: the result was refused, or too large and uncaught
	lasting      bool             // the cluster has refused the effects, and a retry cannot help
	Suspect      string           // set if the step may have crashed a worker; see StepRecord.Suspect
	Foreign      *foreign.Attempt // the SDK's attempt that has ended, or nil

	// These fields belong to driver_steps.go.
	FirstBegan time.Time // as in DueStep
	conflicted bool      // another writer has changed a decider's stream before the commit
	repeated   bool      // a repeat of the attempt has replaced this result
}

// resultOf returns a result for the step's current attempt, without running the step.
func (d *Driver) resultOf(o *Op, err *run.Error) *Result {
	now := d.clock.Now()
	return &Result{Seq: o.seq, Attempt: o.attempt, Began: now, Ended: now, Err: err}
}

func (r *Result) hasEffects() bool { return HasEffects(&r.Effects) }

func HasEffects(e *managers.Effects) bool { return e.Len() > 0 }

// PostponesSteps reports whether the record of a postponed step is not committed yet.
func (d *Driver) PostponesSteps() bool {
	isPostponed := func(res *Result) bool { return res != nil && res.Postponed }
	return slices.ContainsFunc(d.results, isPostponed) || slices.ContainsFunc(d.batch, func(p pending) bool { return isPostponed(p.result) })
}

// If another writer changes a decider's stream before a step's commit, the worker repeats the step's attempt. The
// history has no record of that, so the attempt keeps its number, and replays do not depend on it.

// maxConflictTime limits the repeats of a step without a timeout, which may conflict with its own writes for ever.
const maxConflictTime = 5 * time.Minute

// isDecidersConflict reports whether the cluster has refused an event of a decider, because its stream has changed.
func isDecidersConflict(appends []managers.Append, err *event.Error) bool {
	return err.Code == event.CodeRevisionConflict && slices.ContainsFunc(appends, func(a managers.Append) bool {
		_, isDecided := a.Event.Extensions[event.AttrDecided]
		return isDecided && a.Stream == err.Stream && a.Expected == err.Expected
	})
}

// repeatAfterConflict runs a step's attempt again if its result has met a decider's conflict. It returns false if the
// result is to be recorded.
func (d *Driver) repeatAfterConflict(o *Op, res *Result) bool {
	if res.repeated { // a refused commit has brought the result back
		return true
	}
	if !res.conflicted || o.step.Once() || o.canceled {
		return false
	}
	options := &o.step.Options
	since := cmp.Or(res.FirstBegan, res.Began)
	limit := cmp.Or(options.StartToClose, maxConflictTime)
	if options.ScheduleToClose > 0 {
		limit = min(limit, o.asked.Add(options.ScheduleToClose).Sub(since))
	}
	pause := timing.AfterConflict(d.clock.Now().Sub(since), limit)
	if pause == 0 {
		return false
	}
	res.repeated = true
	if !d.draining { // otherwise the next worker runs the step
		d.repeat(o, res, pause, since)
	}
	return true
}
