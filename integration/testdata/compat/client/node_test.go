package client_test

// The guides' tests of each release take these helpers from files that make compat leaves out.

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

func emptyNode(t *testing.T) (context.Context, *client.Client) {
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return ctx, c
}

func workerOf(t *testing.T, flow *workflows.Function[string, string]) (context.Context, *client.Client) {
	ctx, c := emptyNode(t)
	runner, err := workflows.NewRunner(workflows.Config{}, flow)
	if err == nil {
		_, err = flow.Start(ctx, c, "") // defines the workflow
	}
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = runner.Run(ctx, c) }) // the test's run shows whether it works
	return ctx, c
}
