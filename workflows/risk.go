package workflows

import "github.com/edri-io/edri/internal/format/run"

// Risks is a set of the kinds of harm that a retry or a reset could do.
type Risks = run.Risks

// These are the kinds of harm that a retry or a reset of a run could do.
const (
	// RiskRepeat says that work may be done twice: either work that has begun gets another effect id, or an
	// at-most-once step runs again.
	RiskRepeat = run.RiskRepeat
	// RiskUndone says that the retry or reset treats work as done, although the run may have undone it
	// after a failure or a cancel. It also says that a run that stays canceled forgets work that it has yet to undo.
	RiskUndone = run.RiskUndone
	// RiskDecided says that the retry or reset overrules an earlier decision: a dismissal, a cancel, a step
	// result that a person has set, or the answer to an update. It also says that a wait or a child starts again
	// without an event or a signal that it had received.
	RiskDecided = run.RiskDecided
	// RiskReplaced says that a parent or a later run may already have done the work that the retry or reset would do.
	RiskReplaced = run.RiskReplaced
	// RiskUnknown says that edri cannot judge a part of the history.
	RiskUnknown = run.RiskUnknown

	// AllRisks has all kinds.
	AllRisks = run.AllRisks
)

// Risk is one harm that a retry or a reset could do.
type Risk = run.Risk

// These values of Risk.Fact name the risks that a program may want to tell apart.
const (
	FactCanceled   = run.FactCanceled   // the run was canceled
	FactTerminated = run.FactTerminated // the run was terminated
	FactStartsOver = run.FactStartsOver // the retry runs the workflow again from its beginning
)

// RepairPause says why a run would be paused right after a retry or a reset.
type RepairPause = run.RepairPause

// ParseRisks returns the kinds of risks with these names.
func ParseRisks(names ...string) (Risks, error) { return run.ParseRisks(names...) }

// SkippedRuns are the runs that a bulk repair (a retry of many failed runs) has skipped for one kind of risk.
type SkippedRuns = run.SkippedRuns

// Skipped counts the runs that a bulk repair (a retry of many failed runs) has skipped, by risk. A run may
// count for several kinds.
type Skipped = run.Skipped
