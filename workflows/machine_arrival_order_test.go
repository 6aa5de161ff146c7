package workflows_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

// timedWaits wait an hour for a signal or an event, and report whether it came.
var timedWaits = map[string]func(workflows.Context, workflows.Channel[any]) bool{
	"ReceiveFor": func(ctx workflows.Context, c workflows.Channel[any]) bool {
		_, ok, _ := c.ReceiveFor(ctx, time.Hour)
		return ok
	},
	"First": func(ctx workflows.Context, c workflows.Channel[any]) bool {
		first, _ := workflows.First(ctx, c, workflows.After(ctx, time.Hour))
		return first == 0
	},
	"the timer first": func(ctx workflows.Context, c workflows.Channel[any]) bool {
		first, _ := workflows.First(ctx, workflows.After(ctx, time.Hour), c)
		return first == 1
	},
	"an event": func(ctx workflows.Context, _ workflows.Channel[any]) bool {
		first, _ := workflows.First(ctx, workflows.NextEvent(ctx, workflows.Match{Type: "accepted"}), workflows.After(ctx, time.Hour))
		return first == 0
	},
	"WithTimeout": func(ctx workflows.Context, c workflows.Channel[any]) bool {
		limited, _ := workflows.WithTimeout(ctx, time.Hour)
		_, err := c.Receive(limited)
		return err == nil
	},
	"Await a branch": func(ctx workflows.Context, c workflows.Channel[any]) bool {
		limited, _ := workflows.WithTimeout(ctx, time.Hour)
		return workflows.Await(limited, workflows.Go(ctx, c.Receive).Ready) == nil
	},
	"Await the length": func(ctx workflows.Context, c workflows.Channel[any]) bool {
		limited, _ := workflows.WithTimeout(ctx, time.Hour)
		return workflows.Await(limited, func() bool { return c.Len() > 0 }) == nil
	},
}

// offerWithoutWorker returns the outcome of a wait whose signal comes after a time, while no worker runs.
func offerWithoutWorker(t *testing.T, w *world, wait string, after time.Duration) (got string) {
	w.flows = []workflows.Defined{workflows.Define("offer", 1, func(ctx workflows.Context, _ any) (string, error) {
		c := workflows.Signals[any](ctx, "accepted")
		outcome := "accepted"
		if !timedWaits[wait](ctx, c) {
			_, kept, _ := c.TryReceive(ctx)
			outcome = fmt.Sprint("expired, kept ", kept)
		}
		return outcome, workflows.Sleep(ctx, time.Hour)
	})}
	inThisWorld(t, w, func(w *world) {
		w.start("offer", "r", nil)
		synctest.Wait()
		w.stop()
		time.Sleep(after)
		w.succeeds(w.Signal("r", "accepted", nil))
		w.Append("offers", event.Event{ID: "1", Source: "test", Type: "accepted"})
		time.Sleep(2 * time.Hour)
		w.work()
		w.crash() // the result comes from a replay
		got = completed[string](w, "r")
	})
	return got
}

func TestTheEarlierOfASignalAndItsTimeoutWins(t *testing.T) {
	for wait := range timedWaits {
		for after, want := range map[time.Duration]string{59 * time.Minute: "accepted", 61 * time.Minute: "expired, kept true"} {
			t.Run(fmt.Sprint(wait, " ", after), func(t *testing.T) {
				if got := offerWithoutWorker(t, &world{}, wait, after); got != want {
					t.Errorf("got %q, want %q", got, want)
				}
			})
		}
	}
}

func TestARunWithOlderRulesKeepsItsLateSignal(t *testing.T) {
	if got := offerWithoutWorker(t, &world{rules: replayrules.AllInputs}, "ReceiveFor", 2*time.Hour); got != "accepted" {
		t.Errorf("got %q", got)
	}
}

func TestAQueryAnswersOnlyWithATimeThatTheRunHas(t *testing.T) {
	stamped := workflows.Define("stamped", 1, func(ctx workflows.Context, _ any) (at time.Time, err error) {
		workflows.HandleQuery(ctx, "at", func(any) (time.Time, error) { return at, nil })
		workflows.HandleQuery(ctx, "has", func(any) (bool, error) { return !at.IsZero(), nil })
		workflows.NewStep("gate", func(context.Context, any) (any, error) { return nil, context.DeadlineExceeded },
			workflows.StepOptions{Retry: workflows.Retry{Attempts: 2, Exhausted: workflows.Pause}}).Start(ctx, nil)
		_, err = workflows.Signals[any](ctx, "go").Receive(ctx)
		return workflows.Now(ctx), err
	})
	inWorldOfRules5(t, func(w *world) {
		w.start("stamped", "r", nil)
		time.Sleep(time.Hour) // the step pauses the run, so the signal waits
		w.succeeds(w.Signal("r", "go", nil))
		if got, err := w.Query(w.Context(), "r", "has", nil); string(got) != "true" {
			t.Errorf("a query that needs no time: %s, %v", got, err)
		}
		if got, err := w.Query(w.Context(), "r", "at", nil); event.CodeOf(err) != event.CodeUnavailable {
			t.Errorf("a query of the paused run: %s, %v", got, err)
		}
		time.AfterFunc(time.Second, func() { _ = w.Resume("r") })
		got, err := w.Query(w.Context(), "r", "at", nil)
		if want := completed[json.RawMessage](w, "r"); string(got) != string(want) {
			t.Errorf("the query answers %s, %v; the run has %s", got, err, want)
		}
	}, stamped)
}
