package workflows

import "github.com/edri-io/edri/internal/format/run"

// FailureState is the state of a run with an unresolved failure, which is a failure that nobody has dealt with yet.
type FailureState = run.FailureState

// The states of unresolved failures.
const (
	FailureFailed   = run.FailureFailed
	FailureTimedOut = run.FailureTimedOut
	FailurePaused   = run.FailurePaused   // paused by a fault, by a step without attempts left, or despite a cancel
	FailureRetrying = run.FailureRetrying // a step has failed, and gets another attempt
	// FailureUnfinished is an ended run that counts as a failure only because of its Unfinished work.
	FailureUnfinished = run.FailureUnfinished
)

// FailureStates returns all states.
func FailureStates() []FailureState { return run.FailureStates() }

// FailureCount counts the unresolved failures of a workflow in one state.
type FailureCount = run.FailureCount

// BulkRepair asks the leader to retry or dismiss the unresolved failures that a workflow has now.
type BulkRepair = run.BulkRepair

// BulkState says whether a bulk repair (the retry or dismissal of many failed runs) is still in progress.
type BulkState = run.BulkState

// The states of a bulk repair.
const (
	BulkRunning  = run.BulkRunning
	BulkFinished = run.BulkFinished
	BulkStopped  = run.BulkStopped
	BulkDenied   = run.BulkDenied // the person who started the repair lacks a permission
)

// BulkProgress says how far a bulk repair (the retry or dismissal of many failed runs) has come.
type BulkProgress = run.BulkProgress

// BulkCutoff is a point in the cluster's history. A bulk repair (the retry or dismissal of many failed runs) leaves out
// the runs that have failed after its cut-off. The zero value sets no cut-off.
type BulkCutoff = run.BulkCutoff

// BulkPreview tells what a bulk repair (the retry or dismissal of many failed runs) would do.
type BulkPreview = run.BulkPreview

// RepeatedStep counts the runs in which a retry would run a step again.
type RepeatedStep = run.RepeatedStep

// BulkRisk counts the runs whose retry has one kind of risk.
type BulkRisk = run.BulkRisk

// BulkPause counts the runs that a retry would pause for the same reason.
type BulkPause = run.BulkPause

// FailedStep counts the runs in a group of failures that have failed at the same step, request or child.
type FailedStep = run.FailedStep
