package attempt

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

// drop cancels a step's attempt whose result the run no longer needs.
func (a *attempt) drop() {
	a.cancel(errGone)
	a.abandon(stopTime)
}

// abandon lets another step run in this step's place, if the step function still runs after the given time.
// It starts a goroutine, which exits when the function returns.
func (a *attempt) abandon(after time.Duration) {
	if a.abandoned.Swap(true) {
		return
	}
	go func() {
		if a.outlasts(after) && a.hasSlot.Swap(false) {
			a.giveSlotAway()
		}
	}()
}

// outlasts waits up to d, and reports whether the step function is then still running.
func (a *attempt) outlasts(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-a.returned:
		return false
	case <-timer.C:
		return true
	}
}

func (a *attempt) giveSlotAway() {
	a.worker.Log.Warn(warnings.StepDoesNotStop, "a step does not stop; give its calls timeouts of their own", "run", a.run.ID, "step", a.Call.Name, "attempt", a.Attempt)
	a.worker.Slots.abandoned.withSlot.Add(1)
	a.worker.Session.TellLoad()
	select {
	case a.worker.Slots.abandoned.withoutSlot <- struct{}{}:
		defer func() { <-a.worker.Slots.abandoned.withoutSlot }()
		<-a.worker.Slots.tokens
	case a.worker.Slots.abandoned.slots <- struct{}{}:
	case <-a.returned:
		<-a.worker.Slots.tokens
	}
	a.worker.Slots.abandoned.withSlot.Add(-1)
	a.worker.Session.TellLoad()
	<-a.returned
}

// interrupt asks the attempt of a canceled step to end. After a timeout, the run waits only stopTime for
// the attempt to end.
func (a *attempt) interrupt(timedOut bool) {
	a.cancel(errStepCanceled)
	if !timedOut || a.run.Rules < replayrules.Timeouts {
		return
	}
	go func() {
		if a.outlasts(stopTime) && a.called.Load() {
			a.report(nil, run.Cancellation(fmt.Sprintf("the step did not stop within %v of a timeout, and may still take effect", stopTime)))
			a.abandon(0)
		}
	}()
}

// succeededLate warns that a step has succeeded after the run stopped waiting for its result.
func (a *attempt) succeededLate() {
	a.worker.Log.Warn(warnings.StepSucceededLate, "a step has succeeded after its timeout; its result and effects are discarded", "run", a.run.ID, "step", a.Call.Name, "attempt", a.Attempt)
	// Tell the SDK about the late success only if the step was canceled, because then no retry follows. After the
	// step's own timeout, a retry follows with the same effect id.
	if a.foreign != nil && errors.Is(context.Cause(a.ctx), errStepCanceled) {
		a.set.foreign.SucceededLate(a.foreign)
	}
}
