package workflows

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// Nothing can stop a step function that ignores its context. Such a function blocks a slot, which is the worker's
// room for one running step. So if the run no longer needs the result, the worker abandons the function and gives
// the slot to another step.
//
// Retries must not pile up threads, so a worker does this for at most as many functions as it has slots. Further
// abandoned functions keep their slots. The leader then moves the waiting runs to other workers.

// stopTime is how long a step function may take to return after a timeout.
const stopTime = time.Second

// abandoned counts the step functions that still run, although no run waits for their results.
type abandoned struct {
	withoutSlot chan struct{} // has a token for each function that no longer counts toward Config.Steps
	withSlot    atomic.Int64
	// A slot is the worker's room for one running step. This channel passes the slot of an abandoned function to a
	// waiting at-most-once step, because no other worker may run that step.
	slots chan struct{}
}

// WithHardTimeout is like WithTimeout, and also ends the wait for a step that ignores its context. If the
// function has not returned a second after the timeout, the step fails with ErrorCanceled. Its result and
// effects are then discarded, although it may still change other systems.
//
// In a run that began below feature level 5, WithHardTimeout is the same as WithTimeout.
func WithHardTimeout(ctx Context, d time.Duration) (_ Context, cancel func()) {
	limited, cancel := WithTimeout(ctx, d)
	if timer := limited.s.deadline; timer != nil {
		cancelScope := timer.then
		timer.then = func() {
			cancelScope()
			if timer.err == nil {
				limited.s.timeOutSteps()
			}
		}
	}
	return limited, cancel
}

// timeOutSteps marks all unfinished steps of a canceled Context as timed out, so that the run waits only
// briefly for them. This includes steps that were canceled earlier.
func (s *scope) timeOutSteps() {
	for _, o := range s.m.openSteps() {
		for outer := o.scope; outer != nil && !o.timedOut; outer = outer.parent {
			if outer == s {
				o.timedOut = true
				s.m.todo = append(s.m.todo, o)
			}
		}
	}
}

// drop cancels a step's attempt whose result the run no longer needs.
func (t *task) drop() {
	t.cancel(errGone)
	t.abandon(stopTime)
}

// abandon lets another step run in this step's place, if the step function still runs after the given time.
// It starts a goroutine, which exits when the function returns.
func (t *task) abandon(after time.Duration) {
	if t.abandoned.Swap(true) {
		return
	}
	go func() {
		if t.outlasts(after) && t.hasSlot.Swap(false) {
			t.giveSlotAway()
		}
	}()
}

// outlasts waits up to d, and reports whether the step function is then still running.
func (t *task) outlasts(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-t.returned:
		return false
	case <-timer.C:
		return true
	}
}

func (t *task) giveSlotAway() {
	h := t.r.h
	h.cfg.reporter().Warn(warnings.StepDoesNotStop, "a step does not stop; give its calls timeouts of their own", "run", t.r.run.ID, "step", t.step.name, "attempt", t.attempt)
	h.abandoned.withSlot.Add(1)
	h.tellLoad()
	select {
	case h.abandoned.withoutSlot <- struct{}{}:
		defer func() { <-h.abandoned.withoutSlot }()
		<-h.slots
	case h.abandoned.slots <- struct{}{}:
	case <-t.returned:
		<-h.slots
	}
	h.abandoned.withSlot.Add(-1)
	h.tellLoad()
	<-t.returned
}

// interrupt asks the attempt of a canceled step to end. After a timeout, the run waits only stopTime for
// the attempt to end.
func (t *task) interrupt(o *op) {
	t.cancel(errStepCanceled)
	if !o.timedOut || t.r.run.Rules < replayrules.Timeouts {
		return
	}
	go func() {
		if t.outlasts(stopTime) && t.called.Load() {
			t.report(nil, run.Cancellation(fmt.Sprintf("the step did not stop within %v of a timeout, and may still take effect", stopTime)))
			t.abandon(0)
		}
	}()
}

// succeededLate warns that a step has succeeded after the run stopped waiting for its result.
func (t *task) succeededLate() {
	t.r.h.cfg.reporter().Warn(warnings.StepSucceededLate, "a step has succeeded after its timeout; its result and effects are discarded", "run", t.r.run.ID, "step", t.step.name, "attempt", t.attempt)
	// Tell the SDK about the late success only if the step was canceled, because then no retry follows. After the
	// step's own timeout, a retry follows with the same effect id.
	if t.foreign != nil && errors.Is(context.Cause(t.ctx), errStepCanceled) {
		t.r.foreign.SucceededLate(t.foreign)
	}
}
