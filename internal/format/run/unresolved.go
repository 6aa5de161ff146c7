package run

import (
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
)

// FailureState is the state of a run with an unresolved failure, which is a failure that nobody has dealt with yet.
type FailureState string

// The states of unresolved failures.
const (
	FailureFailed   FailureState = "failed"
	FailureTimedOut FailureState = "timed_out"
	FailurePaused   FailureState = "paused"   // paused by a fault, by a step without attempts left, or despite a cancel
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
		return plural.Count(runs, "run is", "runs are") + " paused by a failure"
	case FailureRetrying:
		return plural.Count(runs, "run has", "runs have") + " a failing step"
	case FailureUnfinished:
		return plural.Count(runs, "run has", "runs have") + " left unfinished work"
	case FailureTimedOut:
		return plural.Count(runs, "run has", "runs have") + " timed out"
	}
	return plural.Count(runs, "run has", "runs have") + " failed"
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

// BulkCutoff is a point in the cluster's history. A bulk repair (the retry or dismissal of many failed runs) leaves out
// the runs that have failed after its cut-off. The zero value sets no cut-off.
type BulkCutoff struct {
	// Stamp is the last commit time that is included, in nanoseconds since 1970.
	Stamp int64
	// Position is the last position that is included, among the events with exactly that stamp. Many events share a
	// stamp while a new leader's clock is behind. 0 includes all of them.
	Position event.Position
}

// String returns the cut-off as TIME/POSITION or TIME. It returns "" for the zero value.
func (c BulkCutoff) String() string {
	if c == (BulkCutoff{}) {
		return ""
	}
	text := time.Unix(0, c.Stamp).UTC().Format(time.RFC3339Nano)
	if c.Position != 0 {
		text += "/" + c.Position.String()
	}
	return text
}

// MarshalText implements encoding.TextMarshaler.
func (c BulkCutoff) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// UnmarshalText reads the text that String returns.
func (c *BulkCutoff) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		*c = BulkCutoff{}
		return nil
	}
	when, where, hasPosition := strings.Cut(string(text), "/")
	t, err := time.Parse(time.RFC3339Nano, when)
	var position uint64
	if err == nil && hasPosition {
		position, err = strconv.ParseUint(where, 10, 64)
	}
	if err != nil || t.Unix() <= 0 || t.Year() > 2200 {
		return event.Errorf(event.CodeInvalid, "cutoff %+q: must be the cut-off of a preview, or a time such as 2026-05-04T14:30:00Z", text)
	}
	*c = BulkCutoff{Stamp: t.UnixNano(), Position: event.Position(position)}
	return nil
}

// BulkPreview tells what a bulk repair (the retry or dismissal of many failed runs) would do.
type BulkPreview struct {
	// Runs counts the runs that the repair selects.
	Runs uint64 `json:"runs"`
	// Cutoff limits the repair to these runs.
	Cutoff BulkCutoff `json:"cutoff,omitzero"`
	// Unfinished is the work that the runs of a dismissal have left undone. Each count is a number of runs.
	Unfinished []Unfinished `json:"unfinished,omitempty"`

	// Checked is the number of runs that the remaining fields describe. The leader checks the runs of a retry for a few
	// seconds, and does not check those of a dismissal.
	Checked uint64 `json:"checked"`
	// Continuing counts the runs that would continue from their failures.
	Continuing uint64 `json:"continuing"`
	// StartingOver counts the runs that would start from their beginning, with new effect ids.
	StartingOver uint64 `json:"starting_over"`
	// Refused counts the runs that need a repair of their own, whichever risks are accepted.
	Refused uint64 `json:"refused"`
	// Refusal says why one of the refused runs needs a repair of its own.
	Refusal string `json:"refusal,omitempty"`
	// Pausing counts the runs that the repair would skip, because the connected workers' code would pause them.
	Pausing uint64 `json:"pausing"`
	// Pauses groups these runs by the reason.
	Pauses []BulkPause `json:"pauses,omitempty"`
	// Unchecked counts the runs that would continue or start over, although no worker has replayed them.
	Unchecked uint64 `json:"unchecked"`
	// Skipped counts the runs that would continue or start over, but have a risk that the repair does not accept.
	Skipped uint64 `json:"skipped"`
	// Compensated counts the runs that would repeat work after their compensations, or those of a child, have run.
	Compensated uint64 `json:"compensated"`
	// Compensations names the steps that have run as these compensations, as far as they are known.
	Compensations []string `json:"compensations,omitempty"`
	// Steps lists the steps that would run again. Those with new effect ids come first.
	Steps []RepeatedStep `json:"steps,omitempty"`
	// Risks has an element for each kind of risk, whether the repair accepts it or not.
	Risks []BulkRisk `json:"risks,omitempty"`
}

// RepeatedStep counts the runs in which a retry would run a step again.
type RepeatedStep struct {
	// Name is the name of the step.
	Name string `json:"name"`
	// Runs is the number of runs.
	Runs uint64 `json:"runs"`
	// NewID is true if the step gets a new effect id, so that a service would do its work again.
	NewID bool `json:"new_id"`
}

// BulkRisk counts the runs whose retry has one kind of risk.
type BulkRisk struct {
	// Example is the risk of one of these runs.
	Example Risk `json:"example"`
	// Runs is the number of runs.
	Runs uint64 `json:"runs"`
}

// BulkPause counts the runs that a retry would pause for the same reason.
type BulkPause struct {
	// Example is the pause of one of these runs.
	Example RepairPause `json:"example"`
	// Runs is the number of runs.
	Runs uint64 `json:"runs"`
}

// FailedStep counts the runs in a group of failures that have failed at the same step, request or child.
type FailedStep struct {
	// Name is empty for runs that have failed outside of any step.
	Name string `json:"name"`
	// Runs is the number of runs.
	Runs uint64 `json:"runs"`
	// Compensated is true if these runs have run their compensations.
	Compensated bool `json:"compensated,omitempty"`
}
