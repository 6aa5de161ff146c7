package console

import (
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

func addWorkersPage(catalog *Catalog) {
	catalog.AddPage(page{Path: "workers", Template: "runs_workers", Section: "runs", Load: loadWorkers})
}

type workersPage struct {
	runsHead
	listPage[client.ConnectedWorker]
}

var workerListing = listing[client.ConnectedWorker]{
	noun:      "worker",
	time:      func(r client.ConnectedWorker) time.Time { return r.Joined },
	timeLabel: "Connected",
	columns: []column[client.ConnectedWorker]{
		byValue("name", func(r client.ConnectedWorker) string { return r.Name }),
		byValue("sdk", func(r client.ConnectedWorker) string { return r.SDK }),
		byValue("runs", func(r client.ConnectedWorker) uint64 { return r.Runs }),
		byTime("connected", func(r client.ConnectedWorker) time.Time { return r.Joined }),
	},
}

func loadWorkers(v *visit) (_ any, err error) {
	var p workersPage
	v.Title = "Workers"
	if p.runsHead, err = loadRunsHead(v, "workers"); err != nil {
		return nil, err
	}
	workers, err := v.client.Workers(v.ctx)
	if workflow := v.query.Get("type"); workflow != "" {
		workers = slices.DeleteFunc(workers, func(w client.ConnectedWorker) bool {
			return !slices.ContainsFunc(w.Workflows, func(served workflows.Workflow) bool { return served.Type == workflow })
		})
	}
	p.listPage = workerListing.page(v, workers, false)
	return p, err
}
