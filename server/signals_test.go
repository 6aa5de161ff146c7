package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// drain receives signals until there is none, and returns how many it had.
func drain(ctx workflows.Context, had int) (int, error) {
	for ch := workflows.Signals[int](ctx, "n"); ; had++ {
		if _, ok, err := ch.TryReceive(ctx); !ok || err != nil {
			return had, err
		}
	}
}

// working runs workflows on a node until the test ends.
func working(t *testing.T, flows ...workflows.Defined) (context.Context, *client.Client) {
	t.Helper()
	c := clientOf(t, start(t, single(t)))
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	for _, flow := range flows {
		r, err := workflows.NewRunner(workflows.Config{}, flow)
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() { ended <- r.Run(ctx, c) }()
		t.Cleanup(func() {
			cancel()
			if err := <-ended; err != nil {
				t.Error(err)
			}
		})
	}
	return ctx, c
}

// began starts a run once its workflow is defined.
func began(ctx context.Context, t *testing.T, c *client.Client, s workflows.Start) client.RunID {
	t.Helper()
	for {
		run, _, err := c.StartRun(ctx, s)
		if event.CodeOf(err) != event.CodeNotFound {
			if err != nil {
				t.Fatal(err)
			}
			return run
		}
		time.Sleep(5 * time.Millisecond) // the workflow is being defined
	}
}

func resultOf[T any](ctx context.Context, t *testing.T, c *client.Client, run client.RunID) (result T) {
	t.Helper()
	o, err := c.WaitRun(ctx, run)
	if err != nil || o.Status != workflows.Completed {
		t.Fatalf("run %v: %+v, %v", run, o, err)
	}
	if err := json.Unmarshal(o.Result, &result); err != nil {
		t.Fatal(err)
	}
	return result
}

// A run receives each signal that was acknowledged, however close its end is.
func TestNoAcknowledgedSignalIsLost(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := working(t, workflows.Define("drain", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
		if _, err := workflows.Signals[int](ctx, "n").Receive(ctx); err != nil {
			return 0, err
		}
		return drain(ctx, 1)
	}))
	for i := range 20 {
		run := began(ctx, t, c, workflows.Start{ID: fmt.Sprint("r", i), Type: "drain"})
		var acked atomic.Int64
		var senders sync.WaitGroup
		for range 3 {
			senders.Go(func() {
				for {
					err := c.SignalRun(ctx, run, workflows.Signal{Name: "n", Input: []byte("1")})
					if event.CodeOf(err) == event.CodeRunEnded {
						return
					}
					if err != nil {
						t.Error(err)
						return
					}
					acked.Add(1)
				}
			})
		}
		senders.Wait() // a steady flow does not keep the run from its end
		if got := resultOf[int64](ctx, t, c, run); got != acked.Load() {
			t.Errorf("run %d received %d signals of %d", i, got, acked.Load())
		}
	}
}

// A signal that goes with the start of a run is there when the code is called first.
func TestSignalsOfStartsAreReceived(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := working(t, workflows.Define("drain", 1, func(ctx workflows.Context, _ struct{}) (int, error) { return drain(ctx, 0) }))
	began(ctx, t, c, workflows.Start{ID: "first", Type: "drain"})
	const starts = 200
	runs := map[client.RunID]bool{}
	var mu sync.Mutex
	var callers sync.WaitGroup
	for range 4 {
		callers.Go(func() {
			for range starts / 4 {
				run, _, err := c.StartRun(ctx, workflows.Start{
					ID: "inbox", Type: "drain", Conflict: workflows.ConflictUse, Signal: &workflows.Signal{Name: "n", Input: []byte("1")},
				})
				if err != nil {
					t.Error(err)
					return
				}
				mu.Lock()
				runs[run] = true
				mu.Unlock()
			}
		})
	}
	callers.Wait()
	received := 0
	for run := range runs {
		received += resultOf[int](ctx, t, c, run)
	}
	if received != starts {
		t.Errorf("%d runs received %d signals of %d", len(runs), received, starts)
	}
}

func TestAHandlersSignalToAnEndingRunCostsNoAttempt(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := working(t, workflows.Define("drain", 1, func(ctx workflows.Context, _ struct{}) (int, error) { return drain(ctx, 0) }))
	began(ctx, t, c, workflows.Start{ID: "first", Type: "drain"})
	const edits = 200
	for range edits {
		must[client.Appended](t)(c.Append(ctx, "edits", event.ExpectAny, event.Event{Source: "/shop", Type: "edited"}))
	}
	m := must[*managers.Manager](t)(managers.New("edits", managers.Config{Concurrency: 8, Subscription: event.Subscription{MaxDeliver: 1}}))
	var calls atomic.Int64
	managers.Handle(m, "edited", func(context.Context, struct{}) (managers.Effects, error) {
		calls.Add(1)
		return managers.Effects{Runs: []managers.RunChange{{ID: "inbox", Workflow: "drain", Signal: "n", SignalInput: []byte("1")}}}, nil
	})
	handling, stop := context.WithCancel(ctx)
	var member sync.WaitGroup
	defer member.Wait()
	defer stop()
	member.Go(func() {
		if err := m.Run(handling, c); err != nil {
			t.Error(err)
		}
	})
	for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
		if calls.Load() < edits {
			continue
		}
		if s := must[client.SubscriptionInfo](t)(c.Subscription(ctx, "edits", client.Linearizable)); s.Pending == 0 && s.InFlight == 0 {
			if s.Dead != 0 {
				t.Errorf("%d of %d events are dead letters", s.Dead, edits)
			}
			return
		}
	}
	t.Errorf("the handler has not finished after %d calls", calls.Load())
}

// With the result of a step the code sees the signals that the step sent, and a query sees
// those that were sent before it.
func TestSignalsComeBeforeWhatFollowsThem(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var c *client.Client
	ready := make(chan struct{})
	tell := workflows.NewStep("tell", func(ctx context.Context, run string) (int, error) {
		<-ready
		return 0, c.SignalRun(ctx, client.RunID{ID: run}, workflows.Signal{Name: "n", Input: []byte("1")})
	})
	ctx, connected := working(t, workflows.Define("asks", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
		got, told, err := 0, false, error(nil)
		workflows.HandleQuery(ctx, "told", func(struct{}) (bool, error) { return told, nil })
		workflows.HandleQuery(ctx, "got", func(struct{}) (int, error) { return got + workflows.Signals[int](ctx, "n").Len(), nil })
		for want := 1; want <= 5; want++ {
			if _, err := tell.Do(ctx, workflows.Info(ctx).ID); err != nil {
				return 0, err
			}
			if got, err = drain(ctx, got); err != nil || got != want {
				return got, errors.Join(err, fmt.Errorf("%d signals after step %d", got, want))
			}
		}
		told = true
		return got, workflows.Await(ctx, func() bool { return workflows.Signals[int](ctx, "n").Len() == 20 })
	}))
	c = connected
	close(ready)
	for i := range 5 {
		run := began(ctx, t, c, workflows.Start{ID: fmt.Sprint("r", i), Type: "asks"})
		for {
			// Five signals are there before the last step's result is: another one would come with it.
			if o, err := c.QueryRun(ctx, run, "told", nil); err == nil && string(o) == "true" {
				break
			} else if ctx.Err() != nil {
				t.Fatal(err)
			}
		}
		for n := range 20 {
			if err := c.SignalRun(ctx, run, workflows.Signal{Name: "n", Input: []byte("1")}); err != nil {
				t.Fatal(err)
			}
			if n == 19 {
				break // the run ends
			}
			if got, err := c.QueryRun(ctx, run, "got", nil); err != nil || string(got) != fmt.Sprint(6+n) {
				t.Fatalf("a query sees %s signals of %d, %v", got, 6+n, err)
			}
		}
		if got := resultOf[int](ctx, t, c, run); got != 5 {
			t.Errorf("got %d", got)
		}
	}
}
