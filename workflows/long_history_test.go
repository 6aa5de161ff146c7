package workflows_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// The fan-out is longer than a history may be. The refund needs a step and a timer.
func TestACompensationRunsAfterAnyFanOut(t *testing.T) {
	slow.Test(t)
	const recipients = 51_000
	var sent, refunded atomic.Int64
	send := workflows.NewStep("send", func(context.Context, int) (int64, error) { return sent.Add(1), nil })
	refund := workflows.NewStep("refund", func(context.Context, int) (int64, error) { return refunded.Add(1), nil })
	campaign := workflows.Define("campaign", 1, func(ctx workflows.Context, _ any) (any, error) {
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := refund.Do(ctx, 2)
			return errors.Join(err, workflows.Sleep(ctx, time.Second))
		})
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := refund.Do(ctx, 1)
			return err
		})
		futures := make([]*workflows.Future[int64], recipients)
		for i := range futures {
			futures[i] = send.Start(ctx, i)
		}
		for _, f := range futures {
			if _, err := f.Get(ctx); err != nil {
				return nil, err
			}
		}
		return workflows.Signals[any](ctx, "approved").Receive(ctx)
	})
	inWorld(t, func(w *world) {
		w.start("campaign", "c", nil)
		time.Sleep(time.Minute)
		synctest.Wait()
		if run, err := w.Look("c"); err != nil || run.Blocked != nil || sent.Load() != recipients {
			w.Fatalf("got %+v, %v after %d steps; want a run that waits after all steps", run, err, sent.Load())
		}
		if err := w.Cancel("c", ""); err != nil {
			w.Fatal(err)
		}
		time.Sleep(time.Minute)
		if run, err := w.Look("c"); err != nil || run.Status != workflows.Canceled || refunded.Load() != 2 {
			w.Errorf("got %+v, %v and %d refunds; want a canceled run and 2 refunds", run, err, refunded.Load())
		}
	}, campaign)
}
