package run

import (
	"net/url"
	"time"

	"github.com/edri-io/edri/event"
)

// RunID names a run by its ID and its unique number. If Number is 0, it names the latest run with that ID.
// Queries, signals, updates and cancels follow the run through ContinueAsNew, as WaitRun does.
type RunID struct {
	ID     string
	Number uint64
}

// RunOutcome is how a run ended.
type RunOutcome struct {
	Run    RunID // the run itself, or the last run that has continued it
	Status Status
	Result []byte // JSON, if the run completed
	// Err is why the run did not complete.
	Err *Error
}

// Start describes a run to start.
type Start struct {
	ID   string // if empty, the client generates an ID
	Type string
	// Version 0 selects the newest version that workers serve, or the version that an operator has set.
	Version uint32
	Input   []byte // the workflow's argument as JSON; may be empty
	Reuse   ReusePolicy
	// Conflict says what happens if a run with this ID is in progress.
	Conflict ConflictPolicy
	// Delay is how long the run waits before its code is called.
	Delay time.Duration
	// Timeout is how long the run may take before it fails, not counting Delay; 0: no limit.
	Timeout    time.Duration
	Attributes map[string]any
	Memo       []byte // JSON of at most 32 KiB; stored and shown, but not searchable
	// Correlation is the correlation id in each event of the run and of its effects. The default is the run's ID.
	Correlation string
	// Signal is the first signal of the new run. If the start uses an existing run, that run gets
	// it (signal-with-start).
	Signal *Signal
	// Priority applies when the run, its steps or its children wait in a queue. It is 1 (highest) to 5, and 0 means 3.
	Priority int
	// Cause says why the run starts, such as an invoice's number, so that external services can recognize repeated
	// work. It has at most 1,024 bytes.
	//
	// Runs with the same cause, workflow and input give their steps the same EffectID, if their IDs are equal up to
	// the first slash. A run without a cause gets new effect ids.
	Cause string
	// If an existing run gets Signal and completes without reading it, the cluster executes this start again, so that
	// the next run gets the signal. PassSignal does that after a cancel or a timeout too. It needs ConflictUse,
	// ReuseAlways and no Cause.
	PassSignal bool
	// SameWorkflow makes ConflictUse fail with the code exists if the existing run belongs to another workflow. Clients
	// and nodes set it with that policy.
	SameWorkflow bool
}

// CheckPassSignal returns an error if PassSignal is combined with options that would lose the signal or its work.
// Clients call it.
func (s Start) CheckPassSignal() error {
	var why string
	switch {
	case !s.PassSignal:
		return nil
	case s.Signal == nil:
		why = "the start has no signal"
	case s.Conflict != ConflictUse:
		why = `the conflict policy must be "use"`
	case s.Reuse != "" && s.Reuse != ReuseAlways:
		why = `the reuse policy must be "always", or the next run could not start`
	case s.Cause != "":
		why = "the start must have no cause, or the next run would repeat the effect ids of the last"
	default:
		return nil
	}
	return event.Errorf(event.CodeInvalid, "run %s cannot pass its signal on: %s", s.ID, why)
}

// Signal is a message to a run.
type Signal struct {
	Name  string
	Input []byte // the signal's value as JSON; may be empty
}

// ReusePolicy says whether the ID of a run that has ended may be used again.
type ReusePolicy string

// These policies say when a new run may use the ID of a run that has ended.
const (
	ReuseAlways   ReusePolicy = "always" // the ID may be used again, however the earlier run ended; the default
	ReuseIfFailed ReusePolicy = "if-failed"
	ReuseNever    ReusePolicy = "never"
)

// ConflictPolicy says what a start does if a run with its ID is in progress.
type ConflictPolicy string

// These policies say what a start does if a run with the same ID is in progress.
const (
	ConflictFail      ConflictPolicy = "fail" // the start fails with the error code "exists"; the default
	ConflictUse       ConflictPolicy = "use"  // the start returns the existing run
	ConflictTerminate ConflictPolicy = "terminate"
)

// Status is the state of a run.
type Status string

// These are the statuses of a run. A paused run has the status Running; a separate field says that it is paused.
const (
	Running    Status = "running"
	Completed  Status = "completed"
	Failed     Status = "failed"
	Canceled   Status = "canceled"
	Terminated Status = "terminated"
	TimedOut   Status = "timed_out"
	Continued  Status = "continued"
)

// SourceOf is the source of the events that the runs of a workflow make.
func SourceOf(workflow string) string { return "/workflows/" + url.PathEscape(workflow) }

// SignalSize estimates the length of a signal in JSON.
func SignalSize(s *Signal) int { return 2*len(s.Name) + len(s.Input) + 24 }
