// Package unfinished names the kinds of work that a run can leave undone.
//
// Workers report them, and rows keep them, so the names never change. A node accepts kinds that it does not know.
package unfinished

const (
	// CompensationOwed is a compensation that is registered, and has not finished.
	CompensationOwed = "compensation_owed"
	// CompensationFailed is a compensation that has returned an error.
	CompensationFailed = "compensation_failed"
	// Compensating says that the compensations have begun work, and that the run has not ended since.
	Compensating = "compensating"
	// ChildFailureUnread is a child that has failed or timed out, and whose error the code has not read.
	ChildFailureUnread = "child_failure_unread"
	// ChildNotAwaited is a child that the run's success has stopped. No code has waited for it, or it has outlasted
	// the grace period.
	ChildNotAwaited = "child_not_awaited"
	// StepFailureUnread is a step that has failed for good, and whose error the code had not read when the run succeeded.
	StepFailureUnread = "step_failure_unread"
	// BranchFailureUnread is any other failure that has ended a branch, and that the code had not read when the run
	// succeeded. Its name is the error's type.
	BranchFailureUnread = "branch_failure_unread"
	// SignalLostInRace is a signal that a branch has received after it had lost a race. The code had not read the
	// branch's result when the run succeeded.
	SignalLostInRace = "signal_lost_in_race"
	// StepNotBegun is a step that the code has called, and whose first attempt has not begun.
	StepNotBegun = "step_not_begun"
	// StepFailing is a step that waited for its next attempt when the run succeeded.
	StepFailing = "step_failing"
	// CallDropped is a recorded call without a result, which new code has not made again.
	CallDropped = "call_dropped"
	// CallInterrupted is a step or request that the run's code or its ending has cut off, and that may have taken effect.
	CallInterrupted = "call_interrupted"
	// CallOpen is a step or request that is open. It stays listed if the run is stopped without its code.
	CallOpen = "call_open"
	// CauseCompensated says that the run has the effect ids of a run that has compensated. Only apply reports it.
	CauseCompensated = "cause_compensated"
	// SignalDropped is the signal of a start that the run has neither read nor passed on. Only apply reports it.
	SignalDropped = "signal_dropped"
)

// MaxItems is how many items an advance may report.
const MaxItems = 32
