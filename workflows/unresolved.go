package workflows

import (
	"time"

	"github.com/edri-io/edri/event"
)

// FailureState is the state of a run with an unresolved failure, which is a failure that nobody has dealt with yet.
type FailureState string

// The states of unresolved failures.
const (
	FailureFailed   FailureState = "failed"
	FailureTimedOut FailureState = "timed_out"
	FailurePaused   FailureState = "paused"   // paused by a fault in the code, or by a step without attempts left
	FailureRetrying FailureState = "retrying" // a step has failed, and gets another attempt
	// FailureUnfinished is an ended run that counts as a failure only because of its Unfinished work.
	FailureUnfinished FailureState = "unfinished"
)

// FailureStates returns all states.
func FailureStates() []FailureState {
	return []FailureState{FailurePaused, FailureRetrying, FailureFailed, FailureTimedOut, FailureUnfinished}
}

// Describe returns a phrase for a number of runs in this state, such as "2 runs have failed".
func (s FailureState) Describe(runs uint64) string {
	switch s {
	case FailurePaused:
		return event.FormatCount(runs, "run is", "runs are") + " paused by a failure"
	case FailureRetrying:
		return event.FormatCount(runs, "run has", "runs have") + " a failing step"
	case FailureUnfinished:
		return event.FormatCount(runs, "run has", "runs have") + " left unfinished work"
	case FailureTimedOut:
		return event.FormatCount(runs, "run has", "runs have") + " timed out"
	}
	return event.FormatCount(runs, "run has", "runs have") + " failed"
}

// Ended reports whether the run has ended, so that its failure can be dismissed.
func (s FailureState) Ended() bool {
	return s == FailureFailed || s == FailureTimedOut || s == FailureUnfinished
}

// FailureCount counts the unresolved failures of a workflow in one state.
type FailureCount struct {
	Workflow string
	State    FailureState
	Runs     uint64
	Alarmed  uint64 // the number of these runs that an alarm reports
}

// BulkRepair asks the leader to retry or dismiss the unresolved failures that a workflow has now.
type BulkRepair struct {
	Workflow string `json:"workflow"`
	Group    string `json:"group,omitempty"` // id of a group of failures with one state and cause; empty: all groups
	Dismiss  bool   `json:"dismiss"`
	// Accept has the risks that the operator accepts, such as repeated work. The repair skips a run that
	// has any other risk.
	Accept Risks `json:"accept,omitempty"`
	// Cutoff leaves out the runs that have failed after it. A preview has the cut-off that selects its runs.
	Cutoff BulkCutoff `json:"cutoff,omitzero"`
}

// Covers reports whether the repair can change a run whose failure is in the state s.
func (b BulkRepair) Covers(s FailureState) bool {
	if b.Dismiss {
		return s.Ended()
	}
	return s != "" && s != FailureTimedOut && s != FailureUnfinished
}

// BulkState says whether a bulk repair (the retry or dismissal of many failed runs) is still in progress.
type BulkState string

// The states of a bulk repair.
const (
	BulkRunning  BulkState = "running"
	BulkFinished BulkState = "finished"
	BulkStopped  BulkState = "stopped"
	BulkDenied   BulkState = "denied" // the person who started the repair lacks a permission
)

// BulkProgress says how far a bulk repair (the retry or dismissal of many failed runs) has come.
type BulkProgress struct {
	BulkRepair
	Number    uint64    `json:"number,string"`
	State     BulkState `json:"state"`
	Started   time.Time `json:"started"`
	StartedBy string    `json:"started_by"`
	StoppedBy string    `json:"stopped_by,omitempty"`
	// Total counts all runs of the repair. Left is the number of runs that are not processed yet. Refused is the
	// number of runs that could not be repaired and need an operator.
	Total   uint64 `json:"total"`
	Left    uint64 `json:"left"`
	Refused uint64 `json:"refused"`
	// RefusedID and RefusedNumber identify the first run that could not be repaired. The id is empty if that run
	// has been deleted.
	RefusedID     string `json:"refused_id,omitempty"`
	RefusedNumber uint64 `json:"refused_number,omitempty,string"`
	// Skipped counts the refused runs that could be retried if an operator accepted a risk.
	Skipped Skipped `json:"skipped,omitzero"`
}

// Done counts the runs that were repaired, or that no longer needed it.
func (p BulkProgress) Done() uint64 { return p.Total - p.Left - p.Refused }
