package workflowstest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

// histories returns the histories of all runs that have recorded a call, such as a step or a request. It includes
// the runs that retention has deleted, whose events are still in the journal.
func (c *Cluster) histories() (all [][]event.Recorded) {
	runs := c.engine.Remembered()
	for _, r := range c.list() {
		runs = append(runs, r.Run.Run)
	}
	slices.SortFunc(runs, func(a, b run.Run) int { return cmp.Compare(a.Number, b.Number) })
	for _, r := range runs {
		history, err := c.history(r.ID, r.History)
		if err != nil {
			panic(err) // reading the in-memory state cannot fail
		}
		if slices.ContainsFunc(history, hasCalls) {
			all = append(all, history)
		}
	}
	return all
}

// compareInputs replays histories, and returns the first difference in the input of a step or another call.
func compareInputs(histories [][]event.Recorded, flows []workflows.Defined) error {
	for _, history := range histories {
		code := codeOf(history, flows)
		if code == nil {
			continue
		}
		if d, ok := errors.AsType[*workflows.Divergence](workflows.Check(code, history)); ok && d.Input != "" {
			return fmt.Errorf("replay %s: %w", history[0].Stream, d)
		}
	}
	return nil
}

func hasCalls(e event.Recorded) bool {
	for range ids.CallsOf(&e.Event) {
		return true
	}
	return false
}

// codeOf returns the workflow version with which a history began, or nil if the given list lacks that version.
func codeOf(history []event.Recorded, flows []workflows.Defined) workflows.Defined {
	type named interface {
		Name() string
		Version() uint32
	}
	var began run.Started
	_ = json.Unmarshal(history[0].Data, &began) // the cluster writes only valid JSON
	for _, code := range flows {
		if n, ok := code.(named); ok && n.Name() == began.Type && n.Version() == began.Version {
			return code
		}
	}
	return nil
}
