package main

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

var addInGo = workflows.NewStep("add", func(_ context.Context, n int) (int, error) { return n + 1, nil })

// stepsInGo makes its steps one after the other. The other languages have the same workflow.
var stepsInGo = workflows.Define("bench-steps", 1, func(ctx workflows.Context, count int) (n int, err error) {
	for i := 0; i < count && err == nil; i++ {
		n, err = addInGo.Do(ctx, n)
	}
	return n, err
})

// runSteps starts a run of some steps, and waits for its result.
func (l *languageBench) runSteps(ctx context.Context, waiter *client.RunWaiter, count int) (client.RunID, error) {
	return l.runStepsOf(ctx, waiter, stepsInGo.Name(), count)
}

func (l *languageBench) runStepsOf(ctx context.Context, waiter *client.RunWaiter, workflow string, count int) (client.RunID, error) {
	input := strconv.Itoa(count)
	run, _, err := l.client.StartRun(ctx, workflows.Start{Type: workflow, Input: []byte(input)})
	if err != nil {
		return run, err
	}
	o, err := waiter.Wait(ctx, run)
	if err == nil && string(o.Result) != input {
		err = fmt.Errorf("run of %d steps is %s: %s, %v", count, o.Status, o.Result, o.Err)
	}
	return run, err
}

// runRate waits for a worker, warms it up, and returns its runs of three steps a second.
func (l *languageBench) runRate(ctx context.Context, inFlight int) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*l.duration+time.Minute)
	defer cancel()
	waiter := l.client.RunWaiter()
	three := func(int) error {
		_, err := l.runSteps(ctx, waiter, 3)
		return err
	}
	if err := three(0); err != nil {
		return 0, err
	}
	if _, err := closedLoop(inFlight, l.duration/10, three); err != nil {
		return 0, err
	}
	return closedLoop(inFlight, l.duration, three)
}
