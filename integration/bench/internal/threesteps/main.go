package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

const inFlight, steps = 64, 3

var add = workflows.NewStep("add", func(_ context.Context, n int) (int, error) { return n + 1, nil })

var flow = workflows.Define("three-steps", 1, func(ctx workflows.Context, n int) (_ int, err error) {
	for i := 0; i < steps && err == nil; i++ {
		n, err = add.Do(ctx, n)
	}
	return n, err
})

func main() {
	servers := flag.String("servers", "", "addresses of the nodes, separated by commas")
	runs := flag.Int64("runs", 0, "number of runs to make")
	flag.Parse()
	if err := run(client.Config{Servers: strings.Split(*servers, ",")}, *runs); err != nil {
		fmt.Fprintln(os.Stderr, "threesteps:", err)
		os.Exit(1)
	}
}

func run(cfg client.Config, runs int64) error {
	caller, err := client.New(cfg)
	if err != nil {
		return err
	}
	defer caller.Close()
	worker, err := client.New(cfg)
	if err != nil {
		return err
	}
	defer worker.Close()
	runner, err := workflows.NewRunner(workflows.Config{}, flow)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() {
		err := runner.Run(ctx, worker)
		cancel()
		ended <- err
	}()
	err = makeRuns(ctx, caller, runs)
	cancel()
	return errors.Join(err, <-ended)
}

func makeRuns(ctx context.Context, c *client.Client, runs int64) error {
	waiter := c.RunWaiter()
	defer waiter.Close()
	var begun atomic.Int64
	var callers sync.WaitGroup
	errs := make([]error, inFlight)
	for i := range errs {
		callers.Go(func() {
			for errs[i] == nil && begun.Add(1) <= runs {
				errs[i] = makeRun(ctx, c, waiter)
			}
		})
	}
	callers.Wait()
	return cmp.Or(errs...)
}

func makeRun(ctx context.Context, c *client.Client, waiter *client.RunWaiter) error {
	start := workflows.Start{Type: flow.Name(), Input: []byte("0")}
	id, _, err := c.StartRun(ctx, start)
	for event.CodeOf(err) == event.CodeNotFound { // The worker has yet to define the workflow.
		time.Sleep(20 * time.Millisecond)
		id, _, err = c.StartRun(ctx, start)
	}
	if err != nil {
		return err
	}
	o, err := waiter.Wait(ctx, id)
	if err == nil && string(o.Result) != fmt.Sprint(steps) {
		err = fmt.Errorf("run %s is %s: %s, %v", id.ID, o.Status, o.Result, o.Err)
	}
	return err
}
