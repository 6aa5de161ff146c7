package workflows_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// batching describes the batches of its first 20 minutes, each with the minute of its end.
var batching = workflows.Define("batching", 1, func(ctx workflows.Context, options workflows.BatchOptions) (string, error) {
	began := workflows.Now(ctx)
	limited, cancel := workflows.WithTimeout(ctx, 20*time.Minute)
	defer cancel()
	numbers := workflows.Signals[int](ctx, "n")
	var log strings.Builder
	for {
		batch, err := numbers.ReceiveBatch(limited, options)
		if limited.Err() != nil {
			return fmt.Sprint(log.String(), "left ", numbers.Len()), nil
		}
		fmt.Fprintf(&log, "%v%s@%.1f ", batch, typeOfError(err), workflows.Now(ctx).Sub(began).Minutes())
	}
})

func TestABatchEndsAtItsFirstLimit(t *testing.T) {
	type options = workflows.BatchOptions
	const quiet = 90 * time.Second
	for name, c := range map[string]struct {
		options options
		signals []any // one each minute
		want    string
	}{
		"no time":      {options{}, []any{1, 2}, "[1]@1.0 [2]@2.0 left 0"},
		"quiet":        {options{Quiet: quiet}, []any{1, 2, 3}, "[1 2 3]@4.5 left 0"},
		"max":          {options{Max: 2, Quiet: quiet}, []any{1, 2, 3}, "[1 2]@2.0 [3]@4.5 left 0"},
		"within":       {options{Quiet: quiet, Within: 150 * time.Second}, []any{1, 2, 3, 4}, "[1 2 3]@3.5 [4]@5.5 left 0"},
		"cancel":       {options{Within: time.Hour}, []any{1, 2}, "left 2"},
		"a bad signal": {options{Quiet: quiet}, []any{1, "x", 3}, "[1]@4.5 []edri.invalid@6.0 [3]@7.5 left 0"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.start("batching", "r", c.options)
				for _, input := range c.signals {
					time.Sleep(time.Minute)
					w.crash()
					if err := w.Signal("r", "n", input); err != nil {
						w.Fatal(err)
					}
				}
				if got := completed[string](w, "r"); got != c.want {
					w.Errorf("got %s, want %s", got, c.want)
				}
			}, batching)
		})
	}
}

func TestASpawnPassesOnTheSignalsOfAFailedRun(t *testing.T) {
	taker := workflows.Define("taker", 1, func(ctx workflows.Context, _ any) ([]string, error) {
		first, _ := word.Receive(ctx)
		if first == "fail" {
			return nil, errors.Join(workflows.Sleep(ctx, 90*time.Second), errors.New("as asked"))
		}
		second, _, err := word.ReceiveFor(ctx, time.Hour)
		return []string{first, second}, err
	})
	sender := workflows.Define("sender", 1, func(ctx workflows.Context, words []string) (any, error) {
		for _, text := range words {
			signal, _ := word.Message(text)
			_, err := taker.Spawn(ctx, nil, workflows.StartOptions{ID: "t", Conflict: workflows.ConflictUse, Signal: &signal, PassSignal: true})
			if err := errors.Join(err, workflows.Sleep(ctx, time.Minute)); err != nil {
				return nil, err
			}
		}
		return nil, nil
	})
	inWorld(t, func(w *world) {
		w.start("sender", "r", []string{"fail", "unread", "next"})
		completed[any](w, "r")
		if got := fmt.Sprint(completed[[]string](w, "t")); got != "[unread next]" {
			w.Errorf("got %s, want [unread next]", got)
		}
	}, sender, taker)
}

func TestPassSignalIsRefusedIfItCannotWork(t *testing.T) {
	spawner := workflows.Define("spawner", 1, func(ctx workflows.Context, options workflows.StartOptions) (string, error) {
		_, err := listens.Spawn(ctx, "", options)
		return typeOfError(err), nil
	})
	signal := &workflows.Signal{Name: "word"}
	inWorld(t, func(w *world) {
		for _, options := range []workflows.StartOptions{
			{Conflict: workflows.ConflictUse},
			{Signal: signal, Conflict: workflows.ConflictTerminate},
			{Signal: signal, Conflict: workflows.ConflictUse, Reuse: workflows.ReuseIfFailed},
			{Signal: signal, Conflict: workflows.ConflictUse, Cause: "invoice"},
		} {
			options.ID, options.PassSignal = "other", true
			_, err := listens.Start(w.Context(), w.Cluster, "", options)
			w.start("spawner", "r", options)
			if spawn := completed[string](w, "r"); event.CodeOf(err) != event.CodeInvalid || spawn != workflows.ErrorInvalid {
				w.Errorf("%+v: a start got %v and a spawn %q, want invalid", options, err, spawn)
			}
		}
	}, spawner, listens)
}
