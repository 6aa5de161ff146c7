package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

var word = workflows.NewSignal[string]("word")

// listens returns the words that it gets in a day.
var listens = workflows.Define("listens", 1, func(ctx workflows.Context, heard string) (string, error) {
	for {
		next, ok, err := word.ReceiveFor(ctx, 24*time.Hour)
		if !ok || err != nil {
			return heard, err
		}
		heard += " " + next
	}
})

var talks = workflows.Define("talks", 1, func(ctx workflows.Context, _ struct{}) (string, error) {
	other, err := listens.Spawn(ctx, "started")
	if err != nil {
		return "", err
	}
	if err := word.SendTo(ctx, other.ID, "code"); err != nil {
		return "", err
	}
	if err := workflows.EmitAt(ctx, workflows.Now(ctx).Add(time.Hour), "reminders", "reminder.due", 1); err != nil {
		return "", err
	}
	tells := workflows.NewStep("tell", func(ctx context.Context, id string) (string, error) {
		e := workflows.Effects(ctx)
		e.Signal(id, "word", "step")
		e.Start("listens", "by-step", "too")
		e.EmitAt(time.Now().Add(time.Hour), "reminders", "reminder.due", 2)
		return "", nil
	})
	_, err = tells.Do(ctx, other.ID)
	return other.ID, err
})

func TestRunsTalkToRunsOnceWhereverTheWorkerDies(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, fate := range []workflowstest.Fate{{LoseBefore: true}, {LoseAfter: true}, {LoseAnswer: true}} {
		for at := range 8 {
			synctest.Test(t, func(t *testing.T) {
				inBubble(t, false, talks, func(w *world) {
					w.flows = append(w.flows, listens)
					w.crash()
					advances := 0
					w.OnAdvance(func(*run.Advance) (f workflowstest.Fate) {
						if advances++; advances == at+1 {
							return fate
						}
						return f
					})
					w.start("talks", "r", nil)
					time.Sleep(time.Minute)
					w.crash()
					other := completed[string](w, "r")
					early := len(w.Stream("reminders"))
					got := fmt.Sprint(early, " ", completed[string](w, other), ", ", completed[string](w, "by-step"), " ", len(w.Stream("reminders")))
					if numbers, _ := w.Runs(); got != "0 started code step, too 2" || len(numbers) != 3 {
						t.Errorf("%+v at advance %d: %s; runs %v", fate, at, got, numbers)
					}
				})
			})
		}
	}
}

func TestWhatCannotBeSentIsAnErrorOfTheCode(t *testing.T) {
	flow := workflows.Define("tries", 1, func(ctx workflows.Context, _ struct{}) (string, error) {
		spawn := func(workflow string, options workflows.StartOptions) error {
			_, err := workflows.SpawnNamed(ctx, workflow, "", options)
			return err
		}
		hello, _ := word.Message("hello")
		var got []string
		for _, err := range []error{
			word.SendTo(ctx, "nobody", ""), word.SendTo(ctx, "ended", ""), word.SendTo(ctx, "", ""),
			spawn("unknown", workflows.StartOptions{}), spawn("listens", workflows.StartOptions{ID: "open"}),
			spawn("tries", workflows.StartOptions{ID: "r", Conflict: workflows.ConflictTerminate}),
			spawn("listens", workflows.StartOptions{Priority: 9}),
			spawn("listens", workflows.StartOptions{ID: "open", Conflict: workflows.ConflictUse, Signal: &hello}),
			workflows.EmitAt(ctx, time.Time{}, "s", "t", nil), workflows.EmitAt(ctx, workflows.Now(ctx), "run/r", "t", nil),
		} {
			failed := &workflows.Error{Type: "ok"}
			errors.As(err, &failed)
			got = append(got, strings.TrimPrefix(failed.Type, "edri."))
		}
		return strings.Join(got, " "), nil
	})
	inWorld(t, func(w *world) {
		w.start("listens", "ended", "")
		w.wait("ended")
		w.start("listens", "open", "heard")
		w.start("tries", "r", nil)
		const want = "not_found run_ended invalid not_found exists exists invalid ok invalid invalid"
		if got := completed[string](w, "r"); got != want || completed[string](w, "open") != "heard hello" {
			w.Errorf("got %s, want %s", got, want)
		}
	}, flow, listens)
}

func TestTheCodeDoesNotOvertakeTheEffectsOfAStep(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	starts := workflows.NewStep("starts", func(ctx context.Context, id string) (string, error) {
		workflows.Effects(ctx).Start("listens", id, "started")
		workflows.Effects(ctx).Signal(id, "word", "step")
		return id, nil
	})
	flow := workflows.Define("follows", 1, func(ctx workflows.Context, _ struct{}) (string, error) {
		id, err := starts.Do(ctx, "other")
		if err != nil {
			return "", err
		}
		return id, word.SendTo(ctx, id, "code")
	})
	for _, fate := range []workflowstest.Fate{{}, {LoseBefore: true}, {LoseAfter: true}} {
		for _, old := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				inBubble(t, old, flow, func(w *world) {
					w.flows = append(w.flows, listens)
					w.crash()
					next := fate
					w.OnAdvance(func(a *run.Advance) (f workflowstest.Fate) {
						if len(a.Effects.Runs) > 0 {
							f, next = next, f // only once
						}
						return f
					})
					w.start("follows", "r", nil)
					time.Sleep(time.Minute)
					w.OnAdvance(nil)
					w.crash()
					if got := completed[string](w, completed[string](w, "r")); got != "started step code" {
						t.Errorf("%+v: the other run has heard %q", fate, got)
					}
				})
			})
		}
	}
}
