package engine

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// runEvents checks the promise of docs/guides/workflows/run-events.md: each run begins with one event and ends with one event, and
// its last event gives its status.
func (c *census) runEvents() {
	c.Helper()
	last := map[uint64]workflows.RunEvent{}
	records := c.view.Journal().Read(log.Query{StreamPrefix: event.RunStreamPrefix, Types: workflows.RunEventTypes()})
	defer records.Close()
	for records.Next() {
		e, err := event.DecodeEvent(records.Record().Event)
		if err != nil {
			c.Fatalf("%v", err)
		}
		change, err := workflows.ParseRunEvent(e)
		if err != nil {
			c.Fatalf("%v", err)
		}
		before, known := last[change.Run.Number]
		begins := change.Kind == run.KindStarted || change.Kind == run.KindReset
		if c.runs[change.Run.Number] != nil && (begins == known || known && before.Status != run.Running) {
			c.Errorf("run %v has the event %q after %q", change.Run, change.Kind, before.Kind)
		}
		last[change.Run.Number] = change
	}
	if err := records.Err(); err != nil {
		c.Fatalf("%v", err)
	}
	for number, r := range c.runs {
		if _, err := c.view.Journal().Get(r.Pin); err != nil {
			continue // old releases let a purge delete the history of a known run
		}
		e := last[number]
		equal(c, "by its events, run "+r.Name(),
			[4]any{e.Workflow, e.Run.ID, e.Status, e.Paused},
			[4]any{string(r.Type), string(r.ID), rows.Statuses[r.Status], r.Is(rows.FlagPaused)})
	}
}
