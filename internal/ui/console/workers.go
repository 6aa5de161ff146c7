package console

import (
	"fmt"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

func init() {
	addPage(page{Path: "workers", Template: "runs_workers", Section: "runs", Load: loadWorkers})
}

type workersPage struct {
	runsHead
	Rows  []client.ConnectedWorker
	Count int // on all pages
	Next  string
}

func loadWorkers(v *visit) (_ any, err error) {
	var p workersPage
	v.Title = "Workers"
	if p.runsHead, err = loadRunsHead(v, "workers"); err != nil {
		return nil, err
	}
	workers, err := v.client.Workers(v.ctx)
	if event.CodeOf(err) == event.CodeInvalid {
		return nil, redirect(link("workflows")) // a leader of an earlier release only counts its workers
	}
	if workflow := v.query.Get("type"); workflow != "" {
		workers = slices.DeleteFunc(workers, func(w client.ConnectedWorker) bool {
			return !slices.ContainsFunc(w.Workflows, func(served workflows.Workflow) bool { return served.Type == workflow })
		})
	}
	p.Count = len(workers)
	p.Rows, p.Next = pageAfter(workers, v.query.Get("after"), func(w client.ConnectedWorker) string {
		return fmt.Sprintf("%s\t%d", w.Name, w.Joined.UnixNano())
	})
	return p, err
}
