package runs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "runs", Template: "runs", Section: "runs", Load: loadRuns})
	catalog.AddPage(ui.Page{Path: "workflows", Template: "runs_workflows", Section: "runs", Load: loadWorkflows})
	addRunPages(catalog)
	addWorkersPage(catalog)
	addFailuresPage(catalog)
	addChanges(catalog)
	addRunActions(catalog)
	addAnswerAction(catalog)
	addRepairActions(catalog)
	addForgottenActions(catalog)
}

// statusUnpaused selects the runs that show as running. In a filter, the status running includes the paused runs.
const statusUnpaused = "unpaused"

// runStatus is a state by which runs are counted.
type runStatus show.Status

// Words returns the text of the state for people.
func (s runStatus) Words() string { return show.Status(s).Words() }

// runStatuses are the states by which runs are counted, in the order of the page. Each run is in one of them.
var runStatuses = []runStatus{
	{statusUnpaused, "busy"}, {"paused", "bad"}, {"completed", "good"}, {"failed", "bad"},
	{"timed_out", "bad"}, {"canceled", ""}, {"terminated", ""}, {"continued", ""},
}

// Row is a run with its state in words.
type Row struct {
	client.Run
	State show.Status
	Error string
	Took  time.Duration // so far
}

// NewRow puts the state of a run into words.
func NewRow(r client.Run) Row {
	row := Row{Run: r, State: show.Status{Text: string(r.Status)}, Error: explain.RunError(r), Took: cmp.Or(r.Ended, time.Now()).Sub(r.Started)}
	for _, s := range runStatuses {
		if s.Text == string(r.Status) {
			row.State = show.Status{Text: s.Words(), Tone: s.Tone}
		}
	}
	switch {
	case r.Paused && r.PausedBy != "" && r.Fault == "" && r.Failing == nil: // by a person
		row.State = show.Status{Text: "paused", Tone: "warn"}
	case r.Paused:
		row.State = show.Status{Text: "paused", Tone: "bad"}
	case r.Queued:
		row.State = show.Status{Text: "running, queued", Tone: "busy"}
	case r.Failing != nil:
		row.State = show.Status{Text: "running, failing", Tone: "warn"}
	case r.Status == workflows.Running:
		row.State.Tone = "busy"
	case row.State.Tone == "bad" && r.Next != 0: // only an unresolved failure is red
		row.State = show.Status{Text: row.State.Text + ", retried"}
	case row.State.Tone == "bad" && row.Dismissal() != "":
		row.State = show.Status{Text: row.State.Text + ", dismissed"}
	}
	return row
}

// Dismissal says who has dismissed the run's failure, and why; empty: nobody has.
func (r Row) Dismissal() string { return explain.Dismissal(r.Run) }

// Label returns the name under which the pages count the runs in a state.
func (s runStatus) Label() string {
	if s.Text == statusUnpaused {
		return string(workflows.Running)
	}
	return s.Words()
}

// Ref names the run in the arguments of an action.
func (r Row) Ref() string { return runRef(r.RunID) }

func runRef(r client.RunID) string { return fmt.Sprintf("%s/%d", r.ID, r.Number) }

// ParseRef reads ID/NUMBER.
func ParseRef(text string) (client.RunID, error) {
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

func countRuns(v *ui.Visit, filter string) (runCounts, error) {
	list, err := v.Client.CountMatchingRuns(v.Ctx, filter)
	counts := runCounts{map[[2]string]uint64{}, list.Complete}
	for _, c := range list.Counts {
		for _, workflow := range []string{"", c.Type} {
			counts.byKey[[2]string{workflow, ""}] += c.Runs
			counts.byKey[[2]string{workflow, string(c.Status)}] += c.Runs
			if c.Paused {
				counts.byKey[[2]string{workflow, "paused"}] += c.Runs
			} else if c.Status == workflows.Running {
				counts.byKey[[2]string{workflow, statusUnpaused}] += c.Runs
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

func loadRunsHead(v *ui.Visit, tab string) (head runsHead, err error) {
	head.Tab = tab
	head.Workflows, err = v.Client.Definitions(v.Ctx)
	for _, d := range head.Workflows {
		if v.May(core.Start, core.Workflows, d.Name) && (head.Startable == "" || d.Name == v.Params.Get("type")) {
			head.Startable = d.Name
		}
	}
	return head, err
}

// FirstPage returns one page of runs. The node reads a bounded number of rows for it.
func FirstPage(v *ui.Visit, filter string, o client.ListOptions) (client.RunPage, error) {
	o.Consistency = client.Linearizable
	for page, err := range v.Client.RunPages(v.Ctx, filter, o) {
		return page, err
	}
	return client.RunPage{}, nil
}

type workflowsPage struct {
	runsHead
	Statuses []runStatus
	Counts   runCounts
	ui.ListPage[client.WorkflowVersions]
}

func loadWorkflows(v *ui.Visit) (_ any, err error) {
	p := workflowsPage{Statuses: runStatuses[:4]}
	v.Title = "Workflows"
	if p.runsHead, err = loadRunsHead(v, "workflows"); err != nil {
		return nil, err
	}
	p.Counts, _ = countSearch(v) // the page is of use without the counts
	versions, err := ui.Remember(v, "versions", 15*time.Second, func() ([]client.WorkflowVersions, error) {
		return v.Client.WorkflowVersions(v.Ctx, "") // the node reads up to 100,000 runs for it
	})
	p.ListPage = p.listing().Page(v, slices.Clone(versions), false)
	return p, err
}

// listing sorts workflows by their counts. The time range applies to the counted runs.
func (p workflowsPage) listing() ui.Listing[client.WorkflowVersions] {
	byRuns := func(name, state string) ui.Column[client.WorkflowVersions] {
		return ui.ByValue(name, func(w client.WorkflowVersions) uint64 { return p.Counts.Of(w.Workflow, state) })
	}
	l := ui.Listing[client.WorkflowVersions]{Noun: "workflow", TimeLabel: "Runs started"}
	l.Columns = append(l.Columns, ui.ByValue("name", func(w client.WorkflowVersions) string { return w.Workflow }), byRuns("all", ""))
	for _, s := range p.Statuses {
		l.Columns = append(l.Columns, byRuns(s.Label(), s.Text))
	}
	return l
}

// AttributeFilter returns the filter for the runs whose attribute has a value.
func AttributeFilter(name string, value any) string {
	if text, isText := value.(string); isText {
		return name + " = " + explain.FilterText(text)
	}
	literal, _ := json.Marshal(value) // it was JSON
	return name + " = " + string(literal)
}
