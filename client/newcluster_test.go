package client_test

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

// A manager and a worker run on while their node is replaced by one without data, and
// define their subscriptions and workflows again.
func TestManagersAndWorkersDefineAgainInANewCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.New(client.Config{Servers: []string{address}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })

	handled := make(chan string, 10)
	m, err := managers.New("billing", managers.Config{Start: managers.Start{First: true}})
	if err != nil {
		t.Fatal(err)
	}
	managers.Handle(m, "order.placed", func(_ context.Context, id string) (managers.Effects, error) {
		handled <- id
		return managers.Effects{}, nil
	})
	greet := workflows.Define("greet", 1, func(ctx workflows.Context, name string) (string, error) {
		_, err := workflows.Signals[string](ctx, "go").Receive(ctx)
		return "hello, " + name, err
	})
	r, err := workflows.NewRunner(workflows.Config{}, greet)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	ended := make(chan error, 2)
	go func() { ended <- m.Run(ctx, c) }()
	go func() { ended <- r.Run(ctx, c) }()
	defer func() {
		cancel()
		for range 2 {
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}
	}()

	for _, name := range []string{"first", "second"} {
		t.Run(name, func(t *testing.T) {
			servertest.Node(t, map[string]string{"listen": address})
			e := event.Event{ID: name, Source: "/shop", Type: "order.placed", DataContentType: "application/json", Data: []byte(`"` + name + `"`)}
			if _, err := c.Append(ctx, "orders", event.ExpectAny, e); err != nil {
				t.Fatal(err)
			}
			select {
			case got := <-handled:
				if got != name {
					t.Errorf("handled %s", got)
				}
			case <-ctx.Done():
				t.Fatal("the event is not handled")
			}
			// The run that waits when its cluster ends may have the number of the next one's.
			run := startOnceDefined(t, ctx, c, name)
			if name == "first" {
				eventually(t, "the worker has the run", func() bool { return r.Stats().Held == 1 })
				return
			}
			if err := c.SignalRun(ctx, run, workflows.Signal{Name: "go", Input: []byte(`""`)}); err != nil {
				t.Fatal(err)
			}
			outcome, err := c.WaitRun(ctx, run)
			if err != nil || string(outcome.Result) != `"hello, second"` {
				t.Errorf("the run ended as %+v: %v", outcome, err)
			}
		})
	}
}

// startOnceDefined starts a run of greet as soon as its workflow is known.
func startOnceDefined(t *testing.T, ctx context.Context, c *client.Client, id string) (run client.RunID) {
	t.Helper()
	eventually(t, "the workflow is known", func() (ok bool) {
		var err error
		run, ok, err = c.StartRun(ctx, workflows.Start{ID: id, Type: "greet", Input: []byte(`"` + id + `"`)})
		if err != nil && event.CodeOf(err) != event.CodeNotFound {
			t.Fatal(err)
		}
		return ok
	})
	return run
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(3 * time.Minute); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not in time: %s", what)
		}
	}
}
