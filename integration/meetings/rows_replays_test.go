package meetings

import (
	"context"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// In changedInputs, each version of the program passes another input to the charge, and records it. A person says
// before each deploy that it is the same work.
func changedInputs() row {
	type bill struct {
		Piece   string
		Version int
	}
	return runs("changed inputs", goWorker(func(s *site) []workflows.Defined {
		w, version := s.world, s.version
		if version > 0 {
			check(s.AnswerChanges(s.ctx, fulfil, 0, workflows.ChangeAnswer{Name: "charge", Work: workflows.SameWork}))
		}
		charge := workflows.NewStep("charge", func(ctx context.Context, b bill) (string, error) { return w.bookInStep(ctx, b.Piece) })
		return []workflows.Defined{s.paying(fulfil, func(ctx workflows.Context, piece string) (string, error) {
			return charge.Do(ctx, bill{piece, version})
		}, workflows.Options{RecordInputs: true})}
	}))
}

// In cleanups, a piece is a refund. Its run is canceled during a branch's step, which still succeeds.
// Only then does the branch register the refund.
func cleanups() row {
	r := runs("cleanups", goWorker(func(s *site) []workflows.Defined {
		c, b := s.Client, s.bank
		hold := workflows.NewStep("hold", func(ctx context.Context, piece string) (string, error) {
			return piece, c.CancelRun(context.WithoutCancel(ctx), client.RunID{ID: piece}, "")
		})
		refund := workflows.NewStep("refund", func(ctx context.Context, piece string) (string, error) {
			workflows.Effects(ctx).Emit(receipts, booked, piece)
			return piece, b.book(ctx, workflows.EffectID(ctx), piece)
		}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 3, Initial: 10 * time.Millisecond, Exhausted: workflows.Pause}})
		return []workflows.Defined{s.paying(fulfil, func(ctx workflows.Context, piece string) (string, error) {
			workflows.Go(ctx, func(ctx workflows.Context) (string, error) {
				if _, err := hold.Do(ctx, piece); err != nil {
					return "", err
				}
				workflows.Compensate(ctx, func(ctx workflows.Context) error {
					_, err := refund.Do(ctx, piece)
					return err
				})
				return piece, nil
			})
			return workflows.Signals[string](ctx, "never").Receive(ctx)
		})}
	}))
	r.retry = func(s *site, p *piece) {
		id := client.RunID{ID: p.name}
		s.await("the pause of run "+p.name, func() bool {
			run, err := s.Client.Run(s.ctx, id, client.Linearizable)
			return err == nil && run.Paused
		})
		s.bank.answerAll()
		check(s.RetryRun(s.ctx, id, ""))
	}
	r.repeat = func(s *site, p *piece) { s.resetRun(p.name, workflows.Canceled) }
	return r
}
