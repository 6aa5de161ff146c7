package machine

import (
	"slices"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
)

// If a run is canceled or fails in the middle of a step or request, the code gets no result, and so registers no
// compensation. The call may still have changed another system, so the worker reports it as unfinished work.

// NotUnderWay is the error message of a step's attempt that was canceled before it began. A replay recognizes such an
// attempt by this message, so the text must not change.
const NotUnderWay = "the step was not under way"

func neverBegan(err *run.Error) bool {
	return err != nil && err.Type == run.ErrorCanceled && err.Message == NotUnderWay
}

// failedUnderWay reports whether an attempt with this error has begun and failed. err may be nil.
func failedUnderWay(err *run.Error) bool {
	return err != nil && !neverBegan(err) && (err.Type != run.ErrorTimeout || err.Message != TimeoutScheduleToStart)
}

// hidesOutcome reports whether an attempt with this error was cut off, and so may have taken effect. err may be nil.
func hidesOutcome(err *run.Error) bool {
	return failedUnderWay(err) &&
		(err.Type == run.ErrorTimeout || err.Type == run.ErrorCanceled || err.Type == run.ErrorUnknown || err.Type == run.ErrorWorkerLost)
}

// mayHaveTakenEffect reports whether an earlier attempt may have changed another system. An error of the step's own
// counts too, because it may be an HTTP client's timeout.
func (o *Op) mayHaveTakenEffect() bool { return o.inDoubt || o.hasFailed }

// inheritSteps marks the steps that are due after a replay. A worker that shuts down records nothing about the attempts
// that it interrupts, so each of these steps may have begun.
func (s *stepStates) inheritSteps() {
	for _, o := range s.ops.open {
		o.inherited = o.kind == opStep && o.state == opAsked
	}
}

// attemptError returns the error to record for an attempt that has ended with err on this worker.
func (o *Op) attemptError(err *run.Error) *run.Error {
	if o.inherited && neverBegan(err) {
		return run.Cancellation("the step was canceled, and an earlier worker may have begun it")
	}
	return err
}

// reportsInterruptions reports whether the workflow has not declared interrupted calls to be harmless.
func (u *unfinishedWork) reportsInterruptions() bool {
	return !slices.Contains(u.def.Options.ExpectedErrors, run.ErrorCanceled)
}

// countOpenCall counts a step or request that opens or ends, so that a termination lists the open calls.
func (u *unfinishedWork) countOpenCall(o *Op, change int) {
	if (o.kind == opStep || o.kind == opRequest) && u.rules.settles() && u.reportsInterruptions() {
		u.add(unfinished.CallOpen, o.name, change)
	}
}

// noteRefusedCall is called when an operation fails at once, because its Context is canceled. If the code never reads
// that error and succeeds, the run lists the call.
func (u *unfinishedWork) noteRefusedCall(o *Op) {
	if u.settling.cancelled && u.rules.settles() && (o.kind == opStep || o.kind == opRequest || o.kind == opChild) {
		u.noteFailure(o, unfinished.StepFailureUnread, o.err)
	}
}

// noteInterruption is called when an operation ends with an error. If the workflow's own code has canceled the
// operation, the interruption counts unless the run succeeds.
func (u *unfinishedWork) noteInterruption(o *Op) {
	switch {
	case !o.canceled || !o.mayHaveTakenEffect() || !u.reportsInterruptions():
	case u.settling.cancelled:
		u.add(unfinished.CallInterrupted, o.name, 1)
	default:
		if u.interrupted == nil {
			u.interrupted = map[string]int{}
		}
		u.interrupted[o.name]++
	}
}

// mayTakeEffect reports whether an open operation is a step or request that may change, or have changed, other systems.
func (d *Driver) mayTakeEffect(o *Op) bool {
	if o.mayHaveTakenEffect() || o.state != opAsked {
		return o.mayHaveTakenEffect()
	}
	return o.kind == opRequest || o.kind == opStep && (o.inherited || d.hasBegun(o))
}
