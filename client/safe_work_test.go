package client_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// settle commits effects with the delivery of a new event, and returns the cluster's refusal.
func (c nodeClient) settle(ctx context.Context, subscription string, effects managers.Effects) error {
	succeed(c.t, c.Subscribe(ctx, event.Subscription{Name: subscription}, managers.Start{Now: true}))
	appendOne(c.t, c.Client)
	_, err := firstDelivered(c.t, ctx, c.Client, subscription, effects)
	return err
}

// work runs a worker until the test ends, and starts the run "r".
func (c nodeClient) work(ctx context.Context, code func(workflows.Context, any) (any, error)) client.RunID {
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, workflows.Define("flow", 1, code))
	succeed(c.t, err)
	succeed(c.t, c.Define(ctx, workflows.Definition{Name: "flow", Version: 1}))
	direct := newClient(c.t, client.Config{Servers: []string{c.url}})
	ended := make(chan error)
	go func() { ended <- runner.Run(ctx, direct) }()
	c.t.Cleanup(func() { succeed(c.t, <-ended) })
	_, _, err = c.StartRun(ctx, workflows.Start{ID: "r", Type: "flow"})
	succeed(c.t, err)
	return client.RunID{ID: "r"}
}

func TestEachDueTimeMakesAnotherDelayedEvent(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		e := event.Event{Source: "/shop", ID: "remind-7", Type: "due"}
		due := func(days int) time.Time { return time.Date(2100, 1, days, 0, 0, 0, 0, time.UTC) }
		succeed(t, errorOf(c.AppendLater(ctx, "s", e, due(1))))
		c.wantCode("AppendLater", errorOf(c.AppendLater(ctx, "s", e, due(2))), "")
		c.wantCode("AppendLaterOp", errorOf(c.Commit(ctx, client.AppendLaterOp("s", e, due(3)))), "")
		effects := managers.Effects{Appends: []managers.Append{{Stream: "s", Expected: event.ExpectAny, Event: e, At: due(4), GeneratedID: true}}}
		if c.settle(ctx, "generated", effects) == nil {
			t.Error("a generated id has made another event")
		}
		effects.Appends[0].GeneratedID = false
		if err := c.settle(ctx, "chosen", effects); err != nil {
			t.Errorf("a handler's event: got %v", err)
		}
		effects = managers.Effects{}
		effects.CancelLater(e.Source, e.ID)
		succeed(t, c.settle(ctx, "cancels", effects))
		succeed(t, c.settle(ctx, "cancels-again", effects))
		c.wantCode("CancelLater", c.CancelLater(ctx, e.Source, e.ID), "")
	})
}

func TestAHandlerStartsARunOnce(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		for _, name := range []string{"order", "refund"} {
			succeed(t, c.Define(ctx, workflows.Definition{Name: name, Version: 1}))
		}
		start := func(subscription, workflow, signal string) error {
			return c.settle(ctx, subscription, managers.Effects{Runs: []managers.RunChange{{ID: "7", Workflow: workflow, Signal: signal, Once: true}}})
		}
		succeed(t, start("first", "order", ""))
		succeed(t, start("open", "order", ""))
		succeed(t, c.TerminateRun(ctx, client.RunID{ID: "7"}, ""))
		succeed(t, start("ended", "order", ""))
		_, _, err := c.StartRun(ctx, workflows.Start{ID: "7", Type: "order", Conflict: workflows.ConflictUse, Reuse: workflows.ReuseNever})
		c.wantCode("a client", err, event.CodeExists)
		for _, err := range []error{start("signal", "order", "go"), start("other", "refund", "")} {
			if err == nil || !strings.Contains(err.Error(), "exists: run 7") {
				t.Errorf("got %v, want exists", err)
			}
		}
	})
}

func TestAnUpdateIDBelongsToOneName(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		run := c.work(ctx, func(ctx workflows.Context, _ any) (any, error) {
			var updates int
			workflows.NewUpdate[any, any]("reserve").Handle(ctx, func(workflows.Context, any) (any, error) {
				updates++
				return nil, nil
			}, nil)
			return nil, errors.Join(workflows.Await(ctx, func() bool { return updates == 2 }), workflows.ContinueAsNew(nil))
		})
		for _, id := range []string{"1", "1", "2", "3", "1"} { // the update 3 goes to the next run
			succeed(t, errorOf(c.UpdateRun(ctx, run, id, "reserve", nil)))
			c.wantCode("another name", errorOf(c.UpdateRun(ctx, run, id, "release", nil)), event.CodeIDConflict)
		}
	})
}

// Only the answers to keep-alive messages tell the worker meanwhile that it is not cut off.
func TestALongStepWithHeartbeatsRunsOnAQuietConnection(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		long := workflows.NewStep("long", func(ctx context.Context, _ any) (_ any, err error) {
			for i := 0; i < 60 && err == nil; i++ {
				err = errors.Join(workflows.Heartbeat(ctx, nil), timing.Sleep(ctx, 100*time.Millisecond))
			}
			return nil, err
		}, workflows.StepOptions{Heartbeat: 4 * time.Second, Retry: workflows.Retry{Attempts: 3}})
		if outcome, err := c.WaitRun(ctx, c.work(ctx, long.Do)); err != nil || outcome.Status != workflows.Completed {
			t.Errorf("got %+v, %v", outcome, err)
		}
	})
}
