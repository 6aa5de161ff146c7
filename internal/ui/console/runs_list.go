package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/explain"
	"github.com/edri-io/edri/workflows"
)

type runList struct {
	runsHead
	Counts   *runCounts // of the search without its status; nil: unknown
	Statuses []status
	Help     string
	Filter   string // the whole search
	Rows     []runRow
	Next     string
	Err      error // of the search
	// Controls is true if the reader may control some of the rows.
	Controls bool
	// ByAttribute is true if the filter has put the rows into the order of an attribute.
	ByAttribute bool
}

func loadRuns(v *visit) (_ any, err error) {
	list := runList{Statuses: runStatuses, Help: explain.FilterHelp, Filter: runsFilter(v.query, v.query.Get("status"))}
	if list.runsHead, err = loadRunsHead(v, "runs"); err != nil {
		return nil, err
	}
	page, err := firstRuns(v, list.Filter, client.ListOptions{Page: pageSize, Cursor: v.query.Get("cursor"), OldestFirst: v.OldestFirst()})
	if code := event.CodeOf(err); code == event.CodeInvalid || code == event.CodeTooLarge {
		list.Err = cmp.Or(errorOf(timeRangeOf(v.query)), err)
		return list, nil // the form stays, so that the reader can correct it
	} else if err != nil {
		return nil, err
	}
	for _, r := range page.Runs {
		row := newRunRow(r)
		if r.Status == workflows.Failed && r.Next != 0 { // it needs nobody any more
			row.State = status{Text: "failed, retried"}
		}
		list.Rows = append(list.Rows, row)
		list.Controls = list.Controls || v.May(core.Control, core.Workflows, r.Type)
	}
	list.Next = page.Cursor
	list.ByAttribute = !v.OldestFirst() && !slices.IsSortedFunc(page.Runs, func(a, b client.Run) int { return cmp.Compare(b.Number, a.Number) })
	if counts, err := countSearch(v); err == nil { // a node of an earlier release cannot count, and the list is of use without it
		list.Counts = &counts
	}
	return list, nil
}

// countSearch counts the runs of the page's search, in all states.
func countSearch(v *visit) (runCounts, error) {
	if v.query.Get("filter")+v.query.Get("since")+v.query.Get("until") == "" {
		return countRuns(v, "") // the node has these counts ready for each workflow
	}
	filter := runsFilter(v.query, "")
	return remember(v, "count "+filter, 15*time.Second, func() (runCounts, error) { return countRuns(v, filter) })
}

// runsFilter joins the filter, the workflow and the time range of an address with a status.
func runsFilter(query url.Values, status string) string {
	var parts []string
	add := func(comparison, value string) {
		if value != "" {
			parts = append(parts, comparison+" "+explain.FilterText(value))
		}
	}
	add("status =", status)
	add("type =", query.Get("type"))
	add("started >=", query.Get("since"))
	add("started <=", query.Get("until"))
	filter := strings.TrimSpace(query.Get("filter"))
	if len(parts) == 0 {
		return filter
	}
	if filter != "" {
		parts = append(parts, "("+filter+")")
	}
	return strings.Join(parts, " and ")
}
