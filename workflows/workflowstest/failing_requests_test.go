package workflowstest_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	"github.com/edri-io/edri/workflows/internal/hooks"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestAFailingRequestIsListedLikeAStep(t *testing.T) {
	tax := workflows.NewRequest[any, any]("tax", workflows.RequestOptions{Timeout: time.Hour, Retry: workflows.Retry{
		Initial: time.Hour, Factor: 1, Jitter: workflows.NoJitter, Attempts: 4,
	}})
	flow := workflows.Define("flow", 1, func(ctx workflows.Context, minutes time.Duration) (any, error) {
		limited, cancel := workflows.WithTimeout(ctx, minutes*time.Minute)
		defer cancel()
		_, _ = tax.Do(limited, nil)
		return nil, workflows.Sleep(ctx, 100*time.Hour)
	})
	for end, minutes := range map[string]int{"answered": 1000, "exhausted": 1000, "canceled in a backoff": 230, "canceled in an attempt": 270} {
		t.Run(end, func(t *testing.T) {
			workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
				wantListed := func(want string) {
					synctest.Wait()
					v := hooks.Of(c).Node.View()
					defer v.Close()
					run, err := engine.RunOf(v, "r", 0)
					if err != nil {
						t.Error(err)
					}
					if got, err := engine.FailingSteps(v, run.Number, 9); err != nil || fmt.Sprint(got) != want {
						t.Errorf("got %v, %v; want %s", got, err, want)
					}
				}
				if _, err := flow.Start(ctx, c, time.Duration(minutes), workflows.StartOptions{ID: "r"}); err != nil {
					t.Error(err)
				}
				wantListed("[]")
				time.Sleep(210 * time.Minute)
				wantListed("[{2 tax 2 edri.timeout: request}]")
				if end == "answered" {
					c.Handle("tax", func(event.Event) (any, error) { return 7, nil })
				}
				time.Sleep(5 * time.Hour)
				wantListed("[]")
			}, flow)
		})
	}
}
