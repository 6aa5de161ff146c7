package main

import (
	"context"
	"errors"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// worker is one in this process.
type worker struct {
	*workflows.Runner
	client *client.Client
	cancel context.CancelFunc
	ended  chan error
}

func (b *bench) work(ctx context.Context, flows ...workflows.Defined) (*worker, error) {
	return startWorker(ctx, b.cluster.URLs(), workflows.Config{}, flows...)
}

func startWorker(ctx context.Context, servers []string, cfg workflows.Config, flows ...workflows.Defined) (*worker, error) {
	c, err := client.New(client.Config{Servers: servers, AllowOlderNodes: true})
	if err != nil {
		return nil, err
	}
	r, err := workflows.NewRunner(cfg, flows...)
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &worker{Runner: r, client: c, cancel: cancel, ended: make(chan error, 1)}
	go func() { w.ended <- r.Run(ctx, c) }()
	return w, nil
}

func (w *worker) stop() error {
	w.cancel()
	return errors.Join(<-w.ended, w.client.Close())
}

// startSoon starts a run of a workflow that is about to be defined.
func startSoon(ctx context.Context, c *client.Client, s workflows.Start) (run client.RunID, err error) {
	failed := until(ctx, func() (bool, error) {
		run, _, err = c.StartRun(ctx, s)
		return err == nil, nil
	})
	return run, failed
}
