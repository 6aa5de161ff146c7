package workflowstest_test

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestARetryKeepsOnlyTheOutputOfTheResultsThatItKeeps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isRetried atomic.Bool
		speak := func(name string, takes time.Duration, failure error) workflows.Step[any, any] {
			return workflows.NewStep(name, func(ctx context.Context, _ any) (any, error) {
				if isRetried.Load() {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				err := workflows.Output(ctx, name)
				<-time.After(takes)
				return nil, errors.Join(err, failure)
			}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2, Jitter: workflows.NoJitter}})
		}
		fails, parallel, cleanup := speak("fails", 0, errors.New("down")), speak("parallel", time.Minute, nil), speak("cleanup", 0, nil)
		chat := workflows.Define("chat", 1, func(ctx workflows.Context, _ any) (any, error) {
			late := parallel.Start(ctx, nil)
			_, err := fails.Do(ctx, nil)
			_, _ = late.Get(ctx)
			_, _ = cleanup.Do(ctx, nil)
			return nil, err
		})
		runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, chat)
		if err != nil {
			t.Fatal(err)
		}
		cluster, stopped := workflowstest.NewCluster(), make(chan error)
		go func() { stopped <- runner.Run(t.Context(), cluster) }()
		t.Cleanup(func() { <-stopped })
		run, err := chat.Start(t.Context(), cluster, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := run.Result(t.Context()); err == nil {
			t.Fatal("the run has not failed")
		}
		isRetried.Store(true)
		if err := cluster.RetryFailed(run.ID(), []string{"cleanup"}, nil); err != nil {
			t.Fatal(err)
		}
		parts, err := cluster.Output(run.ID())
		shown := map[string]bool{}
		for _, part := range parts {
			shown[part.Step] = true
			if part.Replaces && len(part.Items) == 0 {
				delete(shown, part.Step)
			}
		}
		if got := slices.Sorted(maps.Keys(shown)); err != nil || !slices.Equal(got, []string{"parallel"}) {
			t.Errorf("got the output of %q, %v, want only that of the parallel step", got, err)
		}
	})
}
