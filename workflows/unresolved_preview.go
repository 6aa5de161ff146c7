package workflows

import (
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
)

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
	// Cutoff limits the repair to these runs. It is zero until all nodes are upgraded to a release that has cut-offs.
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

// FailedStep counts the runs in a group of failures that have failed at the same step, request or child.
type FailedStep struct {
	// Name is empty for runs that have failed outside of any step.
	Name string `json:"name"`
	// Runs is the number of runs.
	Runs uint64 `json:"runs"`
	// Compensated is true if these runs have run their compensations.
	Compensated bool `json:"compensated,omitempty"`
}
