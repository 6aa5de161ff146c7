package workflows

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// statusAfter maps each kind of run event to the status that the run has afterwards.
var statusAfter = map[string]Status{
	KindStarted: Running, KindReset: Running, KindPaused: Running, KindResumed: Running,
	KindCompleted: Completed, KindFailed: Failed, KindCanceled: Canceled,
	KindTerminated: Terminated, KindTimedOut: TimedOut, KindContinued: Continued,
}

// RunEvent is an event of a history that begins, pauses, resumes or ends a run. Each one gives the run's whole status,
// so a handler needs no earlier event. docs/guides/workflows/run-events.md says how to subscribe to them.
type RunEvent struct {
	// Kind is the event's type without HistoryPrefix, such as KindFailed.
	Kind     string
	Workflow string // the name of the run's workflow
	Run      RunID  // the run's id and number
	Status   Status // the run's status after the event; a paused run is Running
	Paused   bool   // true if the run is paused after the event
	// Blocked is true if a failure or changed code has paused the run, and false if a person has paused it.
	Blocked bool
	// Reason says why the run was paused, resumed, reset, terminated or timed out. It may be empty.
	Reason string
	// Previous is the number of the run that this run continues, retries or resets, or 0. It is set in the first event.
	Previous uint64
	// Input is the run's input in KindStarted, and the next run's input in KindContinued.
	Input  json.RawMessage
	Result json.RawMessage // the result of a completed run
	Error  *Error          // the error of a failed or canceled run
}

// RunEventTypes returns the types of the events that ParseRunEvent reads.
func RunEventTypes() []string {
	var types []string
	for _, kind := range slices.Sorted(maps.Keys(statusAfter)) {
		types = append(types, HistoryPrefix+kind)
	}
	return types
}

// ParseRunEvent reads an event that has one of the RunEventTypes. It returns an error for any other event.
func ParseRunEvent(e event.Event) (RunEvent, error) {
	kind, isHistory := strings.CutPrefix(e.Type, HistoryPrefix)
	status := statusAfter[kind]
	if !isHistory || status == "" {
		return RunEvent{}, fmt.Errorf("an event of type %q is no run event", e.Type)
	}
	digits, _, _ := strings.Cut(e.ID, "/")
	number, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return RunEvent{}, fmt.Errorf("read the id of a run event: %w", err)
	}
	workflow, err := url.PathUnescape(strings.TrimPrefix(e.Source, "/edri/workflows/"))
	if err != nil {
		return RunEvent{}, fmt.Errorf("read the source of a run event: %w", err)
	}
	var data struct {
		run.Note
		run.EndRecord
		Continues uint64 `json:"continues,string"`
		From      uint64 `json:"from,string"`
	}
	if len(e.Data) > 0 {
		if err := json.Unmarshal(e.Data, &data); err != nil {
			return RunEvent{}, fmt.Errorf("read the data of a run event: %w", err)
		}
	}
	return RunEvent{
		Kind: kind, Workflow: workflow, Run: RunID{ID: e.Subject, Number: number}, Status: status,
		Paused: kind == KindPaused, Blocked: kind == KindPaused && data.Details != nil,
		Reason: data.Reason, Previous: max(data.Continues, data.From),
		Input: data.Input, Result: data.Result, Error: data.Error,
	}, nil
}
