package workflows_test

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestAReplayAtEachTurnFindsCodeThatIsNotDeterministic(t *testing.T) {
	t.Parallel()
	for _, replays := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var calls atomic.Int32
			step := workflows.NewStep("step", func(context.Context, any) (any, error) { return nil, nil })
			flow := workflows.Define("fickle", 1, func(ctx workflows.Context, _ any) (any, error) {
				if calls.Add(1) > 1 {
					return step.Do(ctx, nil)
				}
				return nil, workflows.Sleep(ctx, time.Hour)
			})
			runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, flow)
			if err != nil {
				t.Fatal(err)
			}
			ctx, c := t.Context(), workflowstest.NewCluster()
			if replays {
				ctx = checking.ReplayEachTurn(ctx)
			}
			go func() { _ = runner.Run(ctx, c) }()
			if _, err := flow.Start(ctx, c, nil, workflows.StartOptions{ID: "f"}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Hour)
			got, err := c.Look("f")
			if diverged := got.Blocked != nil && got.Blocked.Reason == "divergence"; err != nil || diverged != replays || !replays && got.Status != workflows.Completed {
				t.Errorf("with replays %v: %+v, %v", replays, got, err)
			}
		})
	}
}
