package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/explain"
	"github.com/edri-io/edri/workflows"
)

// failuresGrouped is how many of the newest failures of each kind the page groups.
const failuresGrouped = 200

func init() {
	addPage(page{Path: "runs", Template: "runs", Section: "runs", Load: loadRuns})
	addPage(page{Path: "failures", Template: "runs_failures", Section: "runs", Load: loadFailures})
	addPage(page{Path: "workflows", Template: "runs_workflows", Section: "runs", Load: loadWorkflows})
}

// runStatuses are the states by which runs are counted, in the order of the page.
var runStatuses = []status{
	{"running", "busy"}, {"paused", "bad"}, {"completed", "good"}, {"failed", "bad"},
	{"timed_out", "bad"}, {"canceled", ""}, {"terminated", ""}, {"continued", ""},
}

// runRow is a run with its state in words.
type runRow struct {
	client.Run
	State status
	Error string
	Took  time.Duration // so far
}

func newRunRow(r client.Run) runRow {
	row := runRow{Run: r, State: status{Text: string(r.Status)}, Error: explain.RunError(r), Took: cmp.Or(r.Ended, time.Now()).Sub(r.Started)}
	for _, s := range runStatuses {
		if s.Text == string(r.Status) {
			row.State = status{s.Words(), s.Tone}
		}
	}
	switch {
	case r.Paused:
		row.State = status{"paused", "bad"}
	case r.Queued:
		row.State = status{"queued", "busy"}
	case r.Failing != nil:
		row.State = status{"failing", "warn"}
	}
	return row
}

// Ref names the run in the arguments of an action.
func (r runRow) Ref() string { return runRef(r.RunID) }

func runRef(r client.RunID) string { return fmt.Sprintf("%s/%d", r.ID, r.Number) }

// parseRunRef reads ID/NUMBER.
func parseRunRef(text string) (client.RunID, error) {
	i := strings.LastIndexByte(text, '/')
	n, err := strconv.ParseUint(text[i+1:], 10, 64)
	if i <= 0 || err != nil || n == 0 {
		return client.RunID{}, event.Errorf(event.CodeInvalid, "run %q: must be ID/NUMBER", text)
	}
	return client.RunID{ID: text[:i], Number: n}, nil
}

// runCounts has the number of runs by workflow and by state. The workflow "" sums all workflows, and the
// state "" all states. Running includes paused, as in filters.
type runCounts struct {
	byKey    map[[2]string]uint64
	Complete bool
}

func countRuns(v *visit, filter string) (runCounts, error) {
	list, err := v.client.CountMatchingRuns(v.ctx, filter)
	counts := runCounts{map[[2]string]uint64{}, list.Complete}
	for _, c := range list.Counts {
		for _, workflow := range []string{"", c.Type} {
			counts.byKey[[2]string{workflow, ""}] += c.Runs
			counts.byKey[[2]string{workflow, string(c.Status)}] += c.Runs
			if c.Paused {
				counts.byKey[[2]string{workflow, "paused"}] += c.Runs
			}
		}
	}
	return counts, err
}

// Of returns the number of a workflow's runs in a state.
func (c runCounts) Of(workflow, state string) uint64 { return c.byKey[[2]string{workflow, state}] }

// runsHead is what the pages about runs share.
type runsHead struct {
	Tab       string
	Workflows []workflows.Definition
	Startable string // the workflow that the start button proposes; empty: the reader may start none
}

func loadRunsHead(v *visit, tab string) (head runsHead, err error) {
	head.Tab = tab
	head.Workflows, err = v.client.Definitions(v.ctx)
	for _, d := range head.Workflows {
		if v.May(core.Start, core.Workflows, d.Name) && (head.Startable == "" || d.Name == v.query.Get("type")) {
			head.Startable = d.Name
		}
	}
	return head, err
}

// firstRuns returns one page of runs. The node reads a bounded number of rows for it.
func firstRuns(v *visit, filter string, o client.ListOptions) (client.RunPage, error) {
	o.Consistency = client.Linearizable
	for page, err := range v.client.RunPages(v.ctx, filter, o) {
		return page, err
	}
	return client.RunPage{}, nil
}

type failuresPage struct {
	runsHead
	Kinds []failureKind
	Cut   bool // older open runs were not searched
}

// failureKind has the groups of the runs in one state.
type failureKind struct {
	Title, Tone string
	Action      string // that retries them; empty: none
	More        bool   // older runs are left out
	Groups      []failureRow
}

type failureRow struct {
	*explain.FailureGroup
	Step   string
	Filter string // finds the group's runs, and others with the same type of error
	Args   []any  // name the runs for an action
}

func loadFailures(v *visit) (_ any, err error) {
	var p failuresPage
	v.Title = "Failures"
	if p.runsHead, err = loadRunsHead(v, "failures"); err != nil {
		return nil, err
	}
	// The first two kinds share one search, since the node reads up to 10,000 open runs for it.
	failing, err := firstRuns(v, "failing = true", client.ListOptions{Page: failuresGrouped})
	if err != nil {
		return nil, err
	}
	p.Cut = failing.Cursor != ""
	byPause := map[bool][]client.Run{}
	for _, r := range failing.Runs {
		byPause[r.Paused] = append(byPause[r.Paused], r)
	}
	p.Kinds = []failureKind{
		{"Paused by a failure", "bad", "runs.retry", p.Cut, groupFailures(byPause[true], "failing = true and paused = true")},
		{"Steps that are being retried", "warn", "runs.retry-now", p.Cut, groupFailures(byPause[false], "failing = true and paused = false")},
	}
	for _, of := range []struct{ title, action, filter string }{
		{"Failed runs", "runs.retry", `status = "failed"`}, {"Runs that timed out", "", `status = "timed_out"`},
	} {
		page, err := firstRuns(v, of.filter, client.ListOptions{Page: failuresGrouped})
		if err != nil {
			return nil, err
		}
		p.Kinds = append(p.Kinds, failureKind{of.title, "bad", of.action, page.Cursor != "", groupFailures(page.Runs, of.filter)})
	}
	p.Kinds = slices.DeleteFunc(p.Kinds, func(k failureKind) bool { return len(k.Groups) == 0 })
	return p, nil
}

func groupFailures(runs []client.Run, filter string) (rows []failureRow) {
	groups, _ := explain.GroupFailures(func(yield func(client.Run, error) bool) { // yields no error
		for _, r := range runs {
			if f := r.Failing; f != nil && r.Err == nil {
				r.Err = &workflows.Error{Type: f.Name, Message: f.Error}
			} else if r.Err == nil {
				r.Err = &workflows.Error{Message: cmp.Or(r.Note, string(r.Status))}
			}
			if !yield(r, nil) {
				return
			}
		}
	})
	for _, g := range groups {
		r := g.Example
		row := failureRow{FailureGroup: g, Filter: filter + " and type = " + explain.FilterText(r.Type)}
		if r.Failing != nil {
			row.Step = r.Failing.Name
		} else if r.Status == workflows.Failed {
			row.Filter += " and error = " + explain.FilterText(r.Err.Type)
		}
		row.Args = []any{"type", r.Type}
		for _, run := range g.Current {
			row.Args = append(row.Args, "run", runRef(run))
		}
		rows = append(rows, row)
	}
	return rows
}

type workflowsPage struct {
	runsHead
	Statuses []status
	Counts   runCounts
	Rows     []client.WorkflowVersions
	Next     string
	Counted  bool // the versions have the numbers of their runs
}

func loadWorkflows(v *visit) (_ any, err error) {
	p := workflowsPage{Statuses: runStatuses[:4], Counted: v.query.Has("count")}
	v.Title = "Workflows"
	if p.runsHead, err = loadRunsHead(v, "workflows"); err != nil {
		return nil, err
	}
	p.Counts, _ = countRuns(v, "")      // a node of an earlier release has no counts
	if v.Still = p.Counted; p.Counted { // the node reads up to 100,000 runs for it
		p.Rows, err = v.client.WorkflowVersions(v.ctx, "")
	} else {
		p.Rows, err = v.client.WorkflowWorkers(v.ctx, "")
	}
	p.Rows, p.Next = pageAfter(p.Rows, v.query.Get("after"), func(w client.WorkflowVersions) string { return w.Workflow })
	return p, err
}
