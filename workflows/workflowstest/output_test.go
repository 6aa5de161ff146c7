package workflowstest_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

type refusesOutput struct{ *workflowstest.Cluster }

func (refusesOutput) AppendOutput(context.Context, string, event.Event) error {
	return errors.New("no permission")
}

func TestOutputIsBatchedAndNeverSilentlyLost(t *testing.T) {
	for name, c := range map[string]struct {
		item         any
		count, parts int
		refused      bool
		failure      string
	}{
		"no output":      {},
		"small items":    {item: "a", count: 40, parts: 5}, // at 0, 50, 100 and 120 ms, and done
		"large items":    {item: strings.Repeat("a", 200<<10), count: 8, parts: 9},
		"too large":      {item: strings.Repeat("a", 256<<10), count: 1, failure: "more than"},
		"not JSON":       {item: make(chan int), count: 1, failure: "unsupported type"},
		"refused append": {item: "a", count: 1, refused: true, failure: "no permission"},
	} {
		synctest.Test(t, func(t *testing.T) {
			speak := workflows.NewStep("speak", func(ctx context.Context, _ any) (any, error) {
				for range c.count {
					_ = workflows.Output(ctx, c.item)
					<-time.After(3 * time.Millisecond)
				}
				return nil, nil
			}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
			chat := workflows.Define("chat", 1, speak.Do)
			runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, chat)
			if err != nil {
				t.Fatal(err)
			}
			cluster := workflowstest.NewCluster()
			var view workflows.Cluster = cluster
			if c.refused {
				view = refusesOutput{cluster}
			}
			stopped := make(chan error)
			go func() { stopped <- runner.Run(t.Context(), view) }()
			t.Cleanup(func() { <-stopped })
			run, err := chat.Start(t.Context(), cluster, nil)
			if err == nil {
				_, err = run.Result(t.Context())
			}
			if c.failure != "" {
				if err == nil || !strings.Contains(err.Error(), c.failure) {
					t.Errorf("%s: got %v, want %q", name, err, c.failure)
				}
				return
			}
			parts, readErr := cluster.Output(run.ID())
			items := 0
			for _, part := range parts {
				items += len(part.Items)
			}
			if err := errors.Join(err, readErr); err != nil || items != c.count || len(parts) != c.parts {
				t.Errorf("%s: got %d items in %d parts, %v, want %d in %d", name, items, len(parts), err, c.count, c.parts)
			}
		})
	}
}
