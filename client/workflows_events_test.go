package client_test

import (
	"context"
	"slices"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// A provider appends the event that a step asks for before the step has ended. The run finds it,
// and then names the signal that it waits for.
func TestARunFindsTheEventThatItsStepCauses(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url := node(t)
	provider, err := client.New(client.Config{Servers: []string{url}})
	if err != nil {
		t.Fatal(err)
	}
	defer provider.Close()
	ask := workflows.NewStep("ask", func(ctx context.Context, id string) (event.Position, error) {
		e := event.Event{ID: id, Source: "/bank", Type: "payment.received", Subject: id}
		appended, err := provider.Append(ctx, "payments", event.ExpectAny, e)
		return appended.Position, err
	})
	ctx, c := workerAt(t, url, workflows.Config{Name: "w"}, workflows.Define("pay", 1, func(ctx workflows.Context, id string) (string, error) {
		position, err := ask.Do(ctx, id)
		if err != nil {
			return "", err
		}
		e, err := workflows.NextEvent(ctx, workflows.Match{
			Type: "payment.received", Values: map[string]string{"subject": id}, After: workflows.Info(ctx).Position,
		}).Get(ctx)
		if err != nil || e.Position != position {
			return "", workflows.NewError("another event", e.ID, err)
		}
		return workflows.Signals[string](ctx, "shipped").Receive(ctx)
	}))
	run, _, err := c.StartRun(ctx, workflows.Start{ID: "o-1", Type: "pay", Input: []byte(`"o-1"`)})
	if err != nil {
		t.Fatal(err)
	}
	until(t, ctx, func() bool {
		r, err := c.Run(ctx, run, client.Linearizable)
		return err == nil && slices.Equal(r.Signals, []string{"shipped"}) && r.Workers != nil && *r.Workers == 1
	})
	if err := c.SignalRun(ctx, run, workflows.Signal{Name: "shipped", Input: []byte(`"by post"`)}); err != nil {
		t.Fatal(err)
	}
	if o, err := c.WaitRun(ctx, run); err != nil || string(o.Result) != `"by post"` {
		t.Errorf("it is %s: %s, %v, %v", o.Status, o.Result, o.Err, err)
	}
}
