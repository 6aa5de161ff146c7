package sqldb

import (
	"encoding/json"
	"iter"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// runsPerCall is the largest page of runs.
const runsPerCall = 1000

// The hidden columns of runs. Their names begin with an underscore for the same reason as timeOrStamp.
const (
	runDuration = "_duration"
	runState    = "_state"
)

var statuses = []workflows.Status{
	workflows.Running, workflows.Completed, workflows.Failed, workflows.Canceled, workflows.Terminated, workflows.TimedOut, workflows.Continued,
}

// runsTable has the fields that a list of runs has in JSON.
func runsTable() *table[client.Run] {
	type row = client.Run
	return &table[row]{
		name: "runs", size: 1e5, read: pulled(readRuns),
		rowID: func(r *row) int64 { return int64(r.Number) },
		bytes: func(r *row) int { return len(r.Result) + len(r.Memo) },
		columns: []column[row]{
			{"id", textType, func(r *row) any { return r.ID }},
			{"number", integerType, func(r *row) any { return int64(r.Number) }},
			{"type", textType, func(r *row) any { return r.Type }},
			{"version", integerType, func(r *row) any { return int64(r.Version) }},
			{"status", textType, func(r *row) any { return string(r.Status) }},
			{"paused", integerType, func(r *row) any { return r.Paused }},
			{"paused_by", textType, func(r *row) any { return r.PausedBy }},
			{"canceled_by", textType, func(r *row) any { return r.CanceledBy }},
			{"note", textType, func(r *row) any { return r.Note }},
			{"started", timeType, func(r *row) any { return r.Started }},
			{"ended", timeType, func(r *row) any { return r.Ended }},
			{"advance", integerType, func(r *row) any { return int64(r.Advance) }},
			{"events", integerType, func(r *row) any { return int64(r.Events) }},
			{"attributes", jsonType, func(r *row) any { return encoded(r.Attributes) }},
			{"memo", jsonType, func(r *row) any { return string(r.Memo) }},
			{"correlation", textType, func(r *row) any { return r.Correlation }},
			{"result", jsonType, func(r *row) any { return string(r.Result) }},
			{"error", jsonType, func(r *row) any { return encoded(r.Err) }},
			{"parent", textType, func(r *row) any { return r.Parent }},
			{"scheduled_for", timeType, func(r *row) any { return r.ScheduledFor }},
			{"first", integerType, func(r *row) any { return unlessZero(r.First) }},
			{"next", integerType, func(r *row) any { return unlessZero(r.Next) }},
			{"unread", integerType, func(r *row) any { return int64(r.Unread) }},
			{"busy", integerType, func(r *row) any { return r.Busy }},
			{"open", jsonType, func(r *row) any { return encoded(explain.OpenItemsJSON(*r)) }},
			{"awaited_signals", jsonType, func(r *row) any { return encoded(r.Signals) }},
			{"fault", textType, func(r *row) any { return r.Fault }},
			{"failing", jsonType, func(r *row) any { return encoded((*explain.FailingJSON)(r.Failing)) }},
			{"queued", integerType, func(r *row) any { return r.Queued }},
			{filterColumn, hidden, nil},
			{runDuration, hidden + realType, func(r *row) any { return secondsBetween(r.Started, r.Ended) }},
			{runState, hidden + textType, func(r *row) any { return explain.RunState(*r) }},
		},
		shares: map[string]float64{"id =": 1e-5, "type =": 0.3, "status =": 0.3},
	}
}

// encoded returns the value of a JSON column, or an error.
func encoded(value any) any {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	if string(text) == "null" {
		return nil
	}
	return rawText(text)
}

func readRuns(s *statement, chosen selection) iter.Seq2[client.Run, error] {
	if s.withViews.has("open", `"open"`) {
		s.warn(warnings.SQLUnknownName, "runs.open is always null; edri workflow show lists the open work of a run")
	}
	var parts []string
	for _, c := range chosen.conditions {
		text, ok := c.text()
		switch {
		case !ok:
		case c.column == "status" && !slices.Contains(statuses, workflows.Status(text)):
			warnOfStatus(s.warn, text)
		case event.CheckName(c.column, text) == nil:
			parts = append(parts, c.column+" = "+explain.FilterText(text))
		}
	}
	filter := chosen.filter
	if len(parts) > 0 {
		if strings.TrimSpace(filter) != "" {
			parts = slices.Insert(parts, 0, "("+filter+")")
		}
		filter = strings.Join(parts, " and ")
	}
	return s.db.client.ListRuns(s.ctx, filter, client.ListOptions{Page: runsPerCall, Consistency: client.Linearizable})
}
