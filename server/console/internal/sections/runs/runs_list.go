package runs

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// statusUnresolved selects the runs with unresolved failures, whatever their status.
const statusUnresolved = "unresolved"

type runList struct {
	runsHead
	Counts   *runCounts // of the search without its status; nil: unknown
	Statuses []runStatus
	Help     string
	Filter   string // the whole search
	Rows     []Row
	Next     string
	Err      error // of the search
	// Unresolved counts the failures of the search that nobody has dealt with; nil: unknown. Only they are red.
	Unresolved *runCounts
	// Controls is true if the reader may control some of the rows.
	Controls bool
	// ByAttribute is true if the filter has put the rows into the order of an attribute.
	ByAttribute bool
}

func loadRuns(v *ui.Visit) (_ any, err error) {
	list := runList{Statuses: runStatuses, Help: explain.FilterHelp, Filter: runsFilter(v.Params, v.Params.Get("status"))}
	if list.runsHead, err = loadRunsHead(v, "runs"); err != nil {
		return nil, err
	}
	page, err := FirstPage(v, list.Filter, client.ListOptions{Page: ui.PageSize, Cursor: v.Params.Get("cursor"), OldestFirst: v.OldestFirst()})
	if code := event.CodeOf(err); code == event.CodeInvalid || code == event.CodeTooLarge {
		list.Err = cmp.Or(ui.ErrorOf(ui.TimeRangeOf(v.Params)), err)
		return list, nil // the form stays, so that the reader can correct it
	} else if err != nil {
		return nil, err
	}
	for _, r := range page.Runs {
		list.Rows = append(list.Rows, NewRow(r))
		list.Controls = list.Controls || v.May(core.Control, core.Workflows, r.Type)
	}
	list.Next = page.Cursor
	list.ByAttribute = !v.OldestFirst() && !slices.IsSortedFunc(page.Runs, func(a, b client.Run) int { return cmp.Compare(b.Number, a.Number) })
	if counts, err := countSearch(v); err == nil { // the list is of use without the counts
		list.Counts = &counts
	}
	if counts, err := countUnresolved(v); err == nil {
		list.Unresolved = &counts
	}
	return list, nil
}

// countSearch counts the runs of the page's search, in all states.
func countSearch(v *ui.Visit) (runCounts, error) {
	if !narrowsRuns(v.Params) {
		return countRuns(v, "") // the node has these counts ready for each workflow
	}
	return countRemembered(v, runsFilter(v.Params, ""))
}

// countUnresolved counts the unresolved failures of the page's search.
func countUnresolved(v *ui.Visit) (runCounts, error) {
	if narrowsRuns(v.Params) {
		return countRemembered(v, runsFilter(v.Params, statusUnresolved))
	}
	f, err := v.Client.Failures(v.Ctx, "")
	if err == nil {
		v.SetFailures(f)
	}
	return unresolvedOf(f), err
}

func unresolvedOf(f client.Failures) runCounts {
	counts := runCounts{map[[2]string]uint64{}, f.Complete}
	for _, n := range f.Counts {
		counts.byKey[[2]string{}] += n.Runs
		counts.byKey[[2]string{n.Workflow, ""}] += n.Runs
	}
	return counts
}

// narrowsRuns reports whether a search selects by more than workflow and status.
func narrowsRuns(query url.Values) bool {
	return query.Get("filter")+query.Get("since")+query.Get("until") != ""
}

func countRemembered(v *ui.Visit, filter string) (runCounts, error) {
	return ui.Remember(v, "count "+filter, 15*time.Second, func() (runCounts, error) { return countRuns(v, filter) })
}

// runsFilter joins the filter, the workflow and the time range of an address with a status.
func runsFilter(query url.Values, status string) string {
	var parts []string
	add := func(comparison, value string) {
		if value != "" {
			parts = append(parts, comparison+" "+explain.FilterText(value))
		}
	}
	switch status {
	case statusUnresolved:
		parts = append(parts, "unresolved = true")
	case statusUnpaused:
		parts = append(parts, `status = "running" and paused = false`)
	default:
		add("status =", status)
	}
	add("type =", query.Get("type"))
	add("started >=", query.Get("since"))
	add("started <=", query.Get("until"))
	filter := filterOrID(strings.TrimSpace(query.Get("filter")))
	if len(parts) == 0 {
		return filter
	}
	if filter != "" {
		parts = append(parts, "("+filter+")")
	}
	return strings.Join(parts, " and ")
}

// filterOrID turns a run's id, or ID/NUMBER, into a filter. Every other filter has a space or an operator.
func filterOrID(text string) string {
	if text == "" || strings.ContainsAny(text, " \t\n=<>\"(") {
		return text
	}
	if run, err := ParseRef(text); err == nil {
		return "id in (" + explain.FilterText(text) + ", " + explain.FilterText(run.ID) + ")"
	}
	return "id = " + explain.FilterText(text)
}

// Unresolved counts the runs with unresolved failures.
func Unresolved(f client.Failures) uint64 { return unresolvedOf(f).Of("", "") }
