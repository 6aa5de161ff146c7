package meetings

import (
	"context"
	"time"

	"github.com/edri-io/edri/workflows"
)

// In openWork, the function returns without awaiting its step. So each column meets a run in its grace period.
func openWork() row {
	r := runs("open work", func(s *site) func() {
		charge := workflows.NewStep("charge", func(ctx context.Context, piece string) (string, error) {
			workflows.Effects(ctx).Emit(receipts, booked, piece)
			return piece, s.bank.book(ctx, workflows.EffectID(ctx), piece)
		}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 3, Initial: 10 * time.Millisecond, Exhausted: workflows.Pause}})
		flow := s.paying(fulfil, func(ctx workflows.Context, piece string) (string, error) {
			charge.Start(ctx, piece)
			return piece, nil
		}, workflows.Options{GracePeriod: 365 * 24 * time.Hour})
		runner, c := must(workflows.NewRunner(workflows.Config{Defaults: "0.7", Grace: grace, Logger: quiet}, flow)), s.Client
		return s.background(func(ctx context.Context) error { return runner.Run(ctx, c) })
	})
	r.retry = cleanups().retry
	return r
}
