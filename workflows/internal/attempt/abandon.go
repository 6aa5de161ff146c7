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
func (t *attempt) drop() {
	t.cancel(errGone)
	t.abandon(stopTime)
}

// abandon lets another step run in this step's place, if the step function still runs after the given time.
// It starts a goroutine, which exits when the function returns.
func (t *attempt) abandon(after time.Duration) {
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
func (t *attempt) outlasts(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-t.returned:
		return false
	case <-timer.C:
		return true
	}
}

func (t *attempt) giveSlotAway() {
	t.worker.Log.Warn(warnings.StepDoesNotStop, "a step does not stop; give its calls timeouts of their own", "run", t.run.ID, "step", t.Call.Name, "attempt", t.Attempt)
	t.worker.Slots.abandoned.withSlot.Add(1)
	t.worker.Session.TellLoad()
	select {
	case t.worker.Slots.abandoned.withoutSlot <- struct{}{}:
		defer func() { <-t.worker.Slots.abandoned.withoutSlot }()
		<-t.worker.Slots.tokens
	case t.worker.Slots.abandoned.slots <- struct{}{}:
	case <-t.returned:
		<-t.worker.Slots.tokens
	}
	t.worker.Slots.abandoned.withSlot.Add(-1)
	t.worker.Session.TellLoad()
	<-t.returned
}

// interrupt asks the attempt of a canceled step to end. After a timeout, the run waits only stopTime for
// the attempt to end.
func (t *attempt) interrupt(timedOut bool) {
	t.cancel(errStepCanceled)
	if !timedOut || t.run.Rules < replayrules.Timeouts {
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
func (t *attempt) succeededLate() {
	t.worker.Log.Warn(warnings.StepSucceededLate, "a step has succeeded after its timeout; its result and effects are discarded", "run", t.run.ID, "step", t.Call.Name, "attempt", t.Attempt)
	// Tell the SDK about the late success only if the step was canceled, because then no retry follows. After the
	// step's own timeout, a retry follows with the same effect id.
	if t.foreign != nil && errors.Is(context.Cause(t.ctx), errStepCanceled) {
		t.set.foreign.SucceededLate(t.foreign)
	}
}
