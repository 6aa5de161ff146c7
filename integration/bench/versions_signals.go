package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// approvedSteps waits for as many signals as its input says. It then makes three steps.
var approvedSteps = workflows.Define("bench-approved", 1, func(ctx workflows.Context, signals int) (n int, err error) {
	for i := 0; i < signals && err == nil; i++ {
		_, err = workflows.Signals[any](ctx, "go").Receive(ctx)
	}
	for i := 0; i < 3 && err == nil; i++ {
		n, err = addInGo.Do(ctx, n)
	}
	return n, err
})

// signaledRunRates measures runs with and without a signal. The worker is in this
// process, so both clusters get today's library.
func (b *bench) signaledRunRates(ctx context.Context, c contender, found rates) (err error) {
	caller, err := client.New(client.Config{Servers: c.cluster.URLs(), AllowOlderNodes: true})
	if err != nil {
		return err
	}
	defer caller.Close()
	w, err := startWorker(ctx, c.cluster.URLs(), workflows.Config{}, approvedSteps)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.stop()) }()
	const inFlight = 16
	waiter := caller.RunWaiter()
	for signals, name := range []string{"without a signal", "with a signal"} {
		run := func(int) error { return runApproved(ctx, caller, waiter, signals) }
		if _, err := closedLoop(inFlight, b.duration/4, run); err != nil {
			return err
		}
		if found["runs of a Go worker, "+name], err = closedLoop(inFlight, b.duration, run); err != nil {
			return err
		}
	}
	return nil
}

var approvedRuns atomic.Uint64

func runApproved(ctx context.Context, c *client.Client, waiter *client.RunWaiter, signals int) error {
	id := fmt.Sprint("approved-", approvedRuns.Add(1))
	run, err := startSoon(ctx, c, workflows.Start{ID: id, Type: approvedSteps.Name(), Input: fmt.Append(nil, signals)})
	for i := 0; i < signals && err == nil; i++ {
		err = c.SignalRun(ctx, run, workflows.Signal{Name: "go"})
	}
	if err != nil {
		return err
	}
	o, err := waiter.Wait(ctx, run)
	if err == nil && o.Status != workflows.Completed {
		err = fmt.Errorf("run %s is %s: %v", id, o.Status, o.Err)
	}
	return err
}
