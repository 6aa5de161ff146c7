package client_test

import (
	"context"
	"errors"
	"math"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

func TestAStepIsRetriedOnlyIfItsRefusalMayPass(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	type effects = *managers.Effects
	effect := func(add func(effects)) func(context.Context) error {
		return func(ctx context.Context) error {
			add(workflows.Effects(ctx))
			return nil
		}
	}
	errorOf := func(_ any, err error) error { return err }
	undeclared := managers.RunChange{Workflow: "mails", Attributes: map[string]any{"new": 1}}
	var c *client.Client
	cases := map[string]struct {
		retried bool
		send    func(context.Context) error
	}{
		"schema":     {true, effect(func(e effects) { e.Emit("s", "counted", "many") })},
		"attribute":  {true, effect(func(e effects) { e.Runs = append(e.Runs, undeclared) })},
		"new-bucket": {true, effect(func(e effects) { e.Put("new", "k", 1) })},
		"stream":     {false, effect(func(e effects) { e.Emit("kv/mine", "made", 1) })},
		"key":        {false, effect(func(e effects) { e.Put("", "a\nb", 1) })},
		"bucket":     {false, effect(func(e effects) { e.Delete("a\nb", "k") })},
		"run":        {false, effect(func(e effects) { e.Start("mails", "a\nb", nil) })},
		"signal":     {false, effect(func(e effects) { e.Signal("", "go", nil) })},
		"append": {false, func(ctx context.Context) error {
			return errorOf(client.Append(ctx, c, "s", event.ExpectAny, schema.Notification[float64]("t"), math.NaN()))
		}},
		"call": {false, func(ctx context.Context) error {
			return errorOf(client.Call(ctx, c, schema.Request[float64, int]("t"), math.NaN()))
		}},
		"tunnel": {false, func(ctx context.Context) error {
			return errorOf(client.OpenTunnel(ctx, c, schema.Tunnel[float64, int]("t"), math.NaN()))
		}},
		"send": {false, func(ctx context.Context) error {
			return workflows.NewSignal[float64]("go").Send(ctx, c, "r", math.NaN())
		}},
	}
	mail := workflows.NewStep("mail", func(ctx context.Context, name string) (int, error) {
		if workflows.Attempt(ctx) > 1 {
			return workflows.Attempt(ctx), nil
		}
		return 1, cases[name].send(ctx)
	})
	mails := workflows.Define("mails", 1, mail.Do)
	ctx, c := workerAt(t, servertest.Node(t, nil), workflows.Config{Name: "w", Logger: new(warnings).logger()}, mails)
	succeeds(t, errorOf(c.ApplyTypes(ctx, []byte(`{"set":"s","types":{"counted":{"data":{"type":"integer"}}}}`), client.ApplyTypesOptions{})))
	for name := range cases {
		succeeds(t, errorOf(mails.Start(ctx, c, name, workflows.StartOptions{ID: name})))
	}
	for name, want := range cases {
		var run client.Run
		until(t, ctx, func() bool {
			var err error
			run, err = c.Run(ctx, client.RunID{ID: name}, client.Linearizable)
			return err == nil && (run.Paused || !run.Ended.IsZero())
		})
		if run.Paused == want.retried || want.retried && string(run.Result) != "2" {
			t.Errorf("%s: paused %t, result %s, error %v; want a retry: %t", name, run.Paused, run.Result, run.Err, want.retried)
		}
	}
}

func TestClosingTheClientStopsItsWorker(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, observer := workerAt(t, servertest.Node(t, nil), workflows.Config{Name: "w"}, workflows.Define("idle", 1, func(workflows.Context, int) (int, error) { return 0, nil }))
	c, err := client.New(client.Config{Servers: observer.Servers()})
	succeeds(t, err)
	closes := workflows.Define("closes", 1, workflows.NewStep("close", func(ctx context.Context, _ int) (int, error) {
		_ = c.Close()
		<-ctx.Done()
		return 0, ctx.Err()
	}).Do)
	_, err = closes.Start(ctx, c, 0, workflows.StartOptions{})
	succeeds(t, err)
	runner, err := workflows.NewRunner(workflows.Config{}, closes)
	succeeds(t, err)
	if err := runner.Run(ctx, c); !errors.Is(err, client.ErrClosed) {
		t.Errorf("Run has returned %v, want ErrClosed", err)
	}
}
