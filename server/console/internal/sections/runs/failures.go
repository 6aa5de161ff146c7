package runs

import (
	"cmp"
	"context"
	"html/template"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// The page shows the bulk repairs under way, and the last few others of the day.
const (
	endedRepairsShown = 3
	endedRepairsAge   = 24 * time.Hour
)

func addFailuresPage(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "failures", Template: "runs_failures", Section: "runs", Load: loadFailures})
}

var failureTitles = map[workflows.FailureState]string{
	workflows.FailurePaused: "Paused by a failure", workflows.FailureRetrying: "Steps that are being retried",
	workflows.FailureFailed: "Failed runs", workflows.FailureTimedOut: "Runs that timed out",
	workflows.FailureUnfinished: "Runs with unfinished work",
}

type failuresPage struct {
	runsHead
	Workflow string // empty: all
	Complete bool
	List     ui.ListFrame
	Repairs  []repairRow
	Kinds    []failureKind
	Totals   []failureTotal

	Forgotten []workflows.ForgottenFailures
}

// failureKind has the groups of the runs in one state.
type failureKind struct {
	Title, Tone  string
	Runs, Hidden uint64 // Hidden are in groups that are too small to be listed
	Outside      uint64 // runs in groups that the time range leaves out
	Groups       []failureRow
}

type failureRow struct {
	client.FailureGroup
	Others  []string // errors with other texts
	Steps   []string // where the runs have failed, with their counts
	Filter  string
	Retry   string // the action that retries the runs; empty: none
	Dismiss bool
	Args    []any
}

// failureTotal sums a workflow that has several groups, or groups that are not listed.
type failureTotal struct {
	Workflow, Filter       string
	Runs, Retryable, Ended uint64
}

type repairRow struct {
	workflows.BulkProgress
	Text    string
	Pill    show.Status
	Reached uint64
	Reasons []explain.LeftRuns
	Again   []any // the arguments of a retry that accepts risks; nil: it has skipped no run
}

func loadFailures(v *ui.Visit) (_ any, err error) {
	p := failuresPage{Workflow: v.Params.Get("type")}
	v.Title = "Failures"
	if p.runsHead, err = loadRunsHead(v, "failures"); err != nil {
		return nil, err
	}
	f, err := explain.ReadFailures(v.Ctx, v.Client, p.Workflow)
	if err != nil {
		return nil, err
	}
	p.Complete, p.Repairs = f.Complete, repairRows(f.Repairs)
	p.Forgotten = f.Forgotten
	explainRepairs(v, p.Repairs)
	p.List = ui.ListFrame{TimeLabel: "Last failure", Query: v.Params, Path: v.Request.URL.Path}
	var within ui.TimeRange
	within, p.List.Err = ui.TimeRangeOf(v.Params)
	for _, state := range workflows.FailureStates() {
		if kind := newFailureKind(f, state); kind.Runs > 0 {
			kind.arrange(within, v.Params.Get("order"))
			p.Kinds = append(p.Kinds, kind)
		}
	}
	if !p.List.Ranged() { // the totals' buttons would also reach runs outside the range
		p.Totals = failureTotals(f)
	}
	return p, nil
}

func newFailureKind(f client.Failures, state workflows.FailureState) failureKind {
	kind := failureKind{Title: failureTitles[state], Tone: "bad"}
	if state == workflows.FailureRetrying {
		kind.Tone = "warn"
	}
	var listed, all uint64
	for _, g := range f.Groups {
		if g.State == state {
			row := newFailureRow(g)
			row.Others, row.Steps = f.OtherErrors[g.ID], explain.FailedSteps(g, f.Steps[g.ID])
			kind.Groups = append(kind.Groups, row)
			listed += g.Runs
		}
	}
	for _, n := range f.Counts {
		if n.State == state {
			all += n.Runs
		}
	}
	kind.Runs = cmp.Or(all, listed)
	kind.Hidden = kind.Runs - listed
	return kind
}

// arrange selects and sorts the groups by their last failures. A step that is being retried fails now.
func (k *failureKind) arrange(within ui.TimeRange, order string) {
	now := time.Now()
	last := func(g failureRow) time.Time { return cmp.Or(g.Time, now) }
	k.Groups = slices.DeleteFunc(k.Groups, func(g failureRow) bool { return !within.Has(last(g)) })
	k.Outside = k.Runs - k.Hidden
	for _, g := range k.Groups {
		k.Outside -= g.Runs
	}
	ui.Listing[failureRow]{Columns: []ui.Column[failureRow]{ui.ByTime("last", last)}}.Sort(k.Groups, order)
}

// RetryAllButton returns the button that retries a workflow's runs, if they all fail alike.
func RetryAllButton(v *ui.Visit, workflow string) template.HTML {
	if g, found := onlyGroup(v.Health().Failures, workflow); found {
		row := newFailureRow(g)
		return v.ButtonWith("Retry all", row.Retry, row.Args)
	}
	return ""
}

func newFailureRow(g client.FailureGroup) failureRow {
	inBulk := g.ID != "" // groups have no ids until the leader has counted them
	row := failureRow{FailureGroup: g, Filter: explain.GroupFilter(g), Dismiss: inBulk && g.State.Ended(), Args: []any{"type", g.Workflow, "group", g.ID}}
	if !inBulk {
		row.Args = []any{"type", g.Workflow, "filter", row.Filter}
	}
	switch g.State {
	case workflows.FailureRetrying:
		row.Retry = "runs.retry-now"
	case workflows.FailurePaused, workflows.FailureFailed:
		row.Retry = "runs.retry"
	}
	return row
}

func failureTotals(f client.Failures) (totals []failureTotal) {
	for _, n := range f.Counts {
		if len(totals) == 0 || totals[len(totals)-1].Workflow != n.Workflow {
			totals = append(totals, failureTotal{Workflow: n.Workflow, Filter: "unresolved = true and type = " + explain.FilterText(n.Workflow)})
		}
		t := &totals[len(totals)-1]
		t.Runs += n.Runs
		if n.State.Ended() {
			t.Ended += n.Runs
		}
		if (workflows.BulkRepair{}).Covers(n.State) {
			t.Retryable += n.Runs
		}
	}
	return slices.DeleteFunc(totals, func(t failureTotal) bool {
		_, found := onlyGroup(f, t.Workflow)
		return found
	})
}

// onlyGroup returns the group that has all failures of a workflow.
func onlyGroup(f client.Failures, workflow string) (client.FailureGroup, bool) {
	var runs uint64
	for _, n := range f.Counts {
		if n.Workflow == workflow {
			runs += n.Runs
		}
	}
	for _, g := range f.Groups {
		if g.Workflow == workflow {
			return g, g.Runs == runs
		}
	}
	return client.FailureGroup{}, false
}

func repairRows(repairs []workflows.BulkProgress) (rows []repairRow) {
	ended := 0
	for _, p := range repairs {
		row := repairRow{BulkProgress: p, Text: explain.BulkText(p), Pill: show.Status{Text: string(p.State), Tone: "warn"}, Reached: p.Total - p.Left}
		if p.State == workflows.BulkRunning {
			row.Pill.Tone = "busy"
			rows = append(rows, row)
			continue
		}
		if p.Done() == p.Total {
			row.Pill.Tone = "good"
		}
		if ended < endedRepairsShown && time.Since(p.Started) < endedRepairsAge {
			ended++
			rows = append(rows, row)
		}
	}
	return rows
}

// explainRepairs says why the last repair of each group has left runs. A preview may wait for a worker, but the page must not.
func explainRepairs(v *ui.Visit, rows []repairRow) {
	ctx, cancel := context.WithTimeout(v.Ctx, time.Second)
	defer cancel()
	for i := range rows {
		row := &rows[i]
		superseded := slices.ContainsFunc(rows[:i], func(newer repairRow) bool { return newer.Workflow == row.Workflow && newer.Group == row.Group })
		if superseded || row.State == workflows.BulkRunning {
			continue
		}
		row.Reasons = explain.WhyLeft(ctx, v.Client, row.BulkProgress)
		if row.Skipped.Risks() != 0 {
			row.Again = []any{"type", row.Workflow, "group", cmp.Or(row.Group, allGroups), "cutoff", cutoffOf(row.BulkProgress).String()}
		}
	}
}

// cutoffOf returns the cut-off that selects the runs of a repair. No repair takes runs that fail after its start.
func cutoffOf(p workflows.BulkProgress) workflows.BulkCutoff {
	if started := p.Started.UnixNano(); p.Cutoff.Stamp == 0 || p.Cutoff.Stamp > started {
		return workflows.BulkCutoff{Stamp: started}
	}
	return p.Cutoff
}
