package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/runstreams"
	"github.com/edri-io/edri/internal/format/run"
)

// ConnectedWorker is a worker of workflows, as the leader sees it.
type ConnectedWorker struct {
	Name      string    // not necessarily unique
	Joined    time.Time // when it connected to the present leader
	Workflows []run.Workflow
	Runs      uint64 // number of runs in the worker's memory
	Slots     int    // maximum number of concurrent steps; 0 if not reported yet
	// SDK is the worker's language and version, such as "python 0.8.0". It is empty if the worker reports none.
	SDK string
}

// Workers returns the workers of the workflows that the client may read, sorted by name and then by Joined.
func (c *Client) Workers(ctx context.Context) ([]ConnectedWorker, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, workflowsListVersions, &edriv1.ListVersionsRequest{WorkersOnly: true, ListWorkers: true})
	var list []ConnectedWorker
	for _, w := range m.GetWorkers() {
		worker := ConnectedWorker{Name: w.Name, Joined: timeOf(w.Joined), Runs: w.Runs, Slots: int(w.Slots), SDK: w.Sdk}
		for _, served := range w.Workflows {
			worker.Workflows = append(worker.Workflows, run.Workflow{Type: served.Type, Version: served.Version})
		}
		list = append(list, worker)
	}
	return list, err
}

// Work implements workflows.Cluster.
func (c *Client) Work(ctx context.Context, w run.Worker) (run.Session, error) {
	return runstreams.OpenWork(ctx, &c.cluster, w)
}
