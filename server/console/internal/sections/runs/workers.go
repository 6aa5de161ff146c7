package runs

import (
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/workflows"
)

func addWorkersPage(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "workers", Template: "runs_workers", Section: "runs", Load: loadWorkers})
}

type workersPage struct {
	runsHead
	ui.ListPage[client.ConnectedWorker]
}

var workerListing = ui.Listing[client.ConnectedWorker]{
	Noun:      "worker",
	Time:      func(r client.ConnectedWorker) time.Time { return r.Joined },
	TimeLabel: "Connected",
	Columns: []ui.Column[client.ConnectedWorker]{
		ui.ByValue("name", func(r client.ConnectedWorker) string { return r.Name }),
		ui.ByValue("sdk", func(r client.ConnectedWorker) string { return r.SDK }),
		ui.ByValue("runs", func(r client.ConnectedWorker) uint64 { return r.Runs }),
		ui.ByTime("connected", func(r client.ConnectedWorker) time.Time { return r.Joined }),
	},
}

func loadWorkers(v *ui.Visit) (_ any, err error) {
	var p workersPage
	v.Title = "Workers"
	if p.runsHead, err = loadRunsHead(v, "workers"); err != nil {
		return nil, err
	}
	workers, err := v.Client.Workers(v.Ctx)
	if workflow := v.Params.Get("type"); workflow != "" {
		workers = slices.DeleteFunc(workers, func(w client.ConnectedWorker) bool {
			return !slices.ContainsFunc(w.Workflows, func(served workflows.Workflow) bool { return served.Type == workflow })
		})
	}
	p.ListPage = workerListing.Page(v, workers, false)
	return p, err
}
