package workflows

import "github.com/edri-io/edri/internal/format/run"

// Start describes a run to start.
type Start = run.Start

// Signal is a message to a run.
type Signal = run.Signal

// ReusePolicy says whether the ID of a run that has ended may be used again.
type ReusePolicy = run.ReusePolicy

// These policies say when a new run may use the ID of a run that has ended.
const (
	ReuseAlways   = run.ReuseAlways // the ID may be used again, however the earlier run ended; the default
	ReuseIfFailed = run.ReuseIfFailed
	ReuseNever    = run.ReuseNever
)

// ConflictPolicy says what a start does if a run with its ID is in progress.
type ConflictPolicy = run.ConflictPolicy

// These policies say what a start does if a run with the same ID is in progress.
const (
	ConflictFail      = run.ConflictFail // the start fails with the error code "exists"; the default
	ConflictUse       = run.ConflictUse  // the start returns the existing run
	ConflictTerminate = run.ConflictTerminate
)

// Status is the state of a run.
type Status = run.Status

// These are the statuses of a run. A paused run has the status Running; a separate field says that it is paused.
const (
	Running    = run.Running
	Completed  = run.Completed
	Failed     = run.Failed
	Canceled   = run.Canceled
	Terminated = run.Terminated
	TimedOut   = run.TimedOut
	Continued  = run.Continued
)
