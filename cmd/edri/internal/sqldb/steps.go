package sqldb

import (
	"encoding/json"
	"iter"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

// workflowSource, followed by the percent-encoded name of a workflow, is the source of its runs' events.
const workflowSource = "/edri/workflows/"

// attempt is the event with the outcome of one attempt of a step.
type attempt struct {
	event.Recorded
	step run.StepRecord
}

// stepsTable is the only table whose name the caller may take for a table or view, which then hides it.
func stepsTable() *table[attempt] {
	type row = attempt
	return &table[row]{
		name: "steps", ordered: true, size: 1e6, read: pulled(readSteps),
		rowID: func(a *row) int64 { return int64(a.Position) },
		bytes: func(a *row) int { return 2 * len(a.Data) },
		columns: []column[row]{
			{"position", integerType, func(a *row) any { return int64(a.Position) }},
			{"run", textType, func(a *row) any { return a.Subject }},
			{"run_number", integerType, (*row).runNumber},
			{"workflow", textType, (*row).workflow},
			{"seq", integerType, func(a *row) any { return int64(a.step.Seq) }},
			{"name", textType, func(a *row) any { return a.step.Name }},
			{"attempt", integerType, func(a *row) any { return int64(a.step.Attempt) }},
			{"started", timeType, func(a *row) any { return a.step.Started }},
			{"ended", timeType, func(a *row) any { return a.Time }},
			{"duration", realType, func(a *row) any { return secondsBetween(a.step.Started, a.Time) }},
			{"error", jsonType, func(a *row) any { return encoded(a.step.Error) }},
		},
		shares: map[string]float64{"position =": 1e-6, "position range": 0.5, "run =": 1e-5},
	}
}

// runNumber reads the event's id, which begins with the number and a slash.
func (a *attempt) runNumber() any {
	digits, _, _ := strings.Cut(a.ID, "/")
	number, _ := strconv.ParseUint(digits, 10, 64) // 0 becomes null
	return unlessZero(number)
}

func (a *attempt) workflow() any {
	name, _ := url.PathUnescape(strings.TrimPrefix(a.Source, workflowSource)) // the cluster has encoded it
	return name
}

// secondsBetween is null if a time is missing.
func secondsBetween(start, end time.Time) any {
	if start.IsZero() || end.IsZero() {
		return nil
	}
	return float64(end.Sub(start)) / float64(time.Second)
}

// readSteps names no stream. So it reads the histories that are left, and old runs whose events are deleted are no gap.
func readSteps(s *statement, chosen selection) iter.Seq2[attempt, error] {
	events := selection{reverse: chosen.reverse, conditions: []condition{{"type", "glob", workflows.HistoryPrefix + "step.*"}}}
	for _, c := range chosen.conditions {
		switch c.column {
		case "run":
			events.conditions = append(events.conditions, condition{"subject", c.operator, c.value})
		case "position":
			events.conditions = append(events.conditions, c)
		}
	}
	return func(yield func(attempt, error) bool) {
		r := readEvents(s, events)
		defer r.stop()
		for encoded, err, more := r.next(); more; encoded, err, more = r.next() {
			var a attempt
			if err == nil {
				a.Recorded = *s.db.scans.of(encoded).whole()
				kind := strings.TrimPrefix(a.Type, workflows.HistoryPrefix)
				if kind != workflows.KindStepCompleted && kind != workflows.KindStepFailed {
					continue
				}
				err = json.Unmarshal(a.Data, &a.step)
			}
			if !yield(a, err) {
				return
			}
		}
	}
}

// dropsAbsentSteps reports whether the statement is "drop table if exists steps", and the caller has no such table.
// SQLite would find the cluster's table instead, and refuse to drop it.
func (s *statement) dropsAbsentSteps() bool {
	ts := s.words
	name := ts.get(len(ts) - 1)
	isDrop := ts.get(0).is("drop") && ts.get(1).is("table", "view") && ts.get(2).is("if") && ts.get(3).is("exists")
	if !isDrop || !strings.EqualFold(name.unquoted(), "steps") {
		return false
	}
	schema := "%"
	if ts.get(5).is(".") {
		schema = ts[4].unquoted()
	}
	return len(s.db.names("select name from pragma_table_list where name like 'steps' and schema like ?", schema)) == 0
}
