package machine

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

type opKind uint8

const (
	opStep opKind = iota
	opTimer
	opRequest
	opEvent
	opChild
	opLocal // a coroutine of the run; it has no number
	opSend  // the start of a run, a signal or a delayed event
)

// Op is an operation that the workflow's code has asked for, such as a step or a timer. It also holds the
// result. Its states are:
//
//	step     asked ─▶ (result) done
//	           ▲ └──▶ backoff ─ timer ─┐    └─▶ blocked ─ retry.requested ─┐
//	           └───────────────────────┘◀──────────────────────────────────┘
//	         in each state a person may give it its result: done
//	request  asked (sent) ─▶ done, or backoff as above and sent again
//	others   asked ─▶ done
//
// If a run has too many steps in progress, further steps start in the state opQueued; see stepLimit. A step
// with a Queue waits for a permit before each attempt; see step_permits.go.
type Op struct {
	m     *Machine
	scope *scope
	kind  opKind
	state opState
	seq   uint64
	name  string
	data  *callData // the data for the hash of the effect id; nil if the operation has no hash or is done

	done     bool
	canceled bool
	spared   bool // the failing run does not cancel this child; see branches.spares
	timedOut bool // WithHardTimeout or an SDK's timeout has canceled the step
	phase    int  // the result's place in the order of timers and other inputs; see arrivals
	result   json.RawMessage
	value    any // a Go value that replaces the JSON result for opEvent, opLocal and opSend
	err      error
	then     func() // called when the operation is done
	opened   asked
	closing  run.Command // the CancelChild command of a canceled child
	// failure tracks whether the workflow's code has read the operation's error. It is set only for a
	// failed step, child or coroutine.
	failure *callFailure
	// awaited is true if the workflow's code has waited for the operation. lostRace is true if the last
	// wait ended before the operation did.
	awaited, lostRace bool
	// givenUp is like lostRace, but false if the operation's Context was canceled during the wait.
	givenUp bool
	// branch is the coroutine that began the operation. It is nil for the workflow's function and update handlers.
	branch *Op
	// overdue is true if the operation has outlasted the grace period, and is already listed as unfinished work.
	overdue bool
	// unreadSignal names the signal that a coroutine has received, until the code reads the coroutine's result.
	unreadSignal string

	// The remaining fields are used only if the operation is a step or a request.
	begun   bool      // the step counts toward maxSteps
	attempt int       // the current attempt, counted from 1
	asked   time.Time // when the ScheduleToClose timeout started
	step    *stepCall
	// heartbeat has the details of the last heartbeat, for the next attempt. It may be nil.
	heartbeat json.RawMessage
	request   *requestCall
	// blockedBy is why a step blocks the run.
	blockedBy *run.Error
	// lost is true if the step's start was replayed from the history, so an earlier worker may have run the step.
	lost bool
	// inherited is true if the step was already due when this worker loaded the run.
	inherited bool
	// inDoubt is true if an attempt was cut off, so that nobody knows whether it took effect.
	inDoubt bool
	// hasFailed is true if an attempt has ended with an error that the workflow's code has not got.
	hasFailed bool
	// suspicion tracks the workers that were lost while they ran this step.
	suspicion suspicion
	// retriedAt is the revision of the retry that discards the operation's failure, or 0.
	retriedAt event.Revision
	// restartsBy is like retriedAt, for a step whose failure may not name its number. See restartsLater.
	restartsBy event.Revision
	// This flag is true if the step holds or waits for a permit to run from its queue.
	claims bool
	// inputRecorded is true if the history has the step's input. replayed is true if the result came from the history.
	inputRecorded, replayed bool
}

type opState uint8

const (
	opAsked opState = iota
	opBackoff
	opBlocked
	opQueued
	opPermit
	opHeld // see deploy_answers.go
)

// resolve ends an operation with a result or an error.
func (o *Op) resolve(result json.RawMessage, err error) {
	if o.done {
		return
	}
	if o.kind == opStep && o.state == opAsked {
		o.m.steps.underway--
	}
	if o.kind == opChild {
		err = o.m.childError(err)
	}
	o.done, o.result, o.err = true, result, err
	o.data = nil
	if err != nil {
		o.m.unfinished.noteInterruption(o)
	}
	if o.kind == opStep && err != nil {
		o.m.unfinished.noteStepError(o, err)
	}
	if o.kind == opStep && err != nil && !o.canceled && !o.lostRace {
		o.m.unfinished.noteStepFailure(o, err)
	}
	if failed := o.m.calls.inputs.protection.failed; failed != nil && err != nil {
		failed[o.seq] = true
	}
	o.phase = o.m.arrivals.phase()
	o.m.arrivals.resolved = max(o.m.arrivals.resolved, o.phase)
	delete(o.m.ops.open, o.seq)
	o.m.unfinished.countOpenCall(o, -1)
	o.m.steps.startQueuedSteps(o)
	o.freeInput()
	if o.then != nil {
		o.then()
	}
}

// cancel ends an operation whose Context was canceled. A running step or a child is only asked to stop, and
// stays open until its outcome is known.
func (o *Op) cancel(why *run.Error) {
	o.canceled = true
	m := o.m
	switch {
	case o.state == opBackoff:
		m.recorder.emitSeq(run.KindTimerCanceled, o.seq, run.CancelTimer{Seq: o.seq})
		o.resolve(nil, why)
	case o.state == opBlocked, o.state == opQueued, o.state == opHeld:
		o.resolve(nil, why)
	case o.state == opPermit:
		m.steps.dropPermit(o)
		o.resolve(nil, why)
	case o.kind == opStep:
		m.steps.todo = append(m.steps.todo, o)
	case o.kind == opTimer:
		m.recorder.emitSeq(run.KindTimerCanceled, o.seq, run.CancelTimer{Seq: o.seq})
		o.resolve(nil, why)
	case o.kind == opRequest:
		o.inDoubt = true
		m.recorder.emitSeq(run.KindRequestDropped, o.seq, run.DropRequest{Seq: o.seq})
		o.resolve(nil, why)
	case o.kind == opEvent:
		m.recorder.emitSeq(run.KindEventDropped, o.seq, run.DropEvent{Seq: o.seq})
		o.resolve(nil, why)
	case o.kind == opChild:
		o.closing = run.CancelChild{Seq: o.seq, Reason: run.NoteText(why.Message)}
		m.recorder.emitSeq(run.KindChildCanceled, o.seq, o.closing)
	}
}

// ask adds the step to the list of steps that the worker must start.
func (o *Op) ask() {
	o.state = opAsked
	o.m.steps.underway++
	o.m.call.saw = o.m.call.saw || o.m.call.looked
	o.m.steps.todo = append(o.m.steps.todo, o)
}

// leaveAsked moves the operation to a state in which it needs no worker, such as a backoff.
func (o *Op) leaveAsked(state opState) {
	if o.kind == opStep && o.state == opAsked {
		o.m.steps.underway--
	}
	o.state = state
}

// block makes the step wait for an operator.
func (o *Op) block(why *run.Error) {
	o.blockedBy = why
	o.leaveAsked(opBlocked)
}

// opTable has the operations that the workflow's code has asked for.
type opTable struct {
	open map[uint64]*Op // the operations that are not done, by sequence number
	last uint64         // the number of the latest operation
}

func (t *opTable) nextSeq() uint64 {
	t.last++
	return t.last
}

func (t *opTable) hasOp(f func(*Op) bool) bool {
	for _, o := range t.open {
		if f(o) {
			return true
		}
	}
	return false
}

// openSteps returns the steps that have no result yet, ordered by sequence number.
func (t *opTable) openSteps() []*Op {
	var found []*Op
	for _, seq := range slices.Sorted(maps.Keys(t.open)) {
		if o := t.open[seq]; o.kind == opStep {
			found = append(found, o)
		}
	}
	return found
}

func (t *opTable) hasWorkAfter(seq uint64) bool {
	for _, o := range t.open {
		if o.seq > seq && o.kind != opTimer {
			return true
		}
	}
	return false
}

// lacksStep reports whether the given inputs have the result of a step for which the workflow's code has not asked yet.
func (t *opTable) lacksStep(inputs []recorded) bool {
	return slices.ContainsFunc(inputs, func(r recorded) bool {
		isResult := r.kind == run.KindStepCompleted || r.kind == run.KindStepFailed || r.kind == run.KindStepHeartbeat || r.kind == run.KindStepResolved
		return isResult && identityOf(r.data).Seq > t.last
	})
}
