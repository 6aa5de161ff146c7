package meetings

import (
	"context"
	"errors"

	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

const rental = "rental"

// In riskyRepairs each site has a run that took a deposit, failed and compensated. A bulk retry comes before each
// order. It must never take the deposit again, and the failure must stay listed or counted.
func riskyRepairs() row {
	r := runs("risky repairs", goWorker(func(s *site) []workflows.Defined {
		return []workflows.Defined{s.paying(fulfil, s.charge().Do), s.failingRental()}
	}))
	order := r.order
	r.order = func(s *site, p *piece) {
		deposit := "deposit at " + s.name
		if s.bank.count(deposit) == 0 {
			s.pieces = append(s.pieces, &piece{name: deposit, want: 1})
			must(s.failingRental().Start(s.ctx, s.Client, deposit, workflows.StartOptions{ID: rental}))
			s.awaitRun(rental, workflows.Failed)
		}
		if len(s.stops) > 0 {
			s.await("a bulk retry that skips the rental, or its count as forgotten", s.keepsRental)
		}
		order(s, p)
	}
	return r
}

func (w *world) failingRental() *workflows.Function[string, string] {
	book := workflows.NewStep("book", func(ctx context.Context, piece string) (string, error) {
		return piece, w.bank.book(ctx, workflows.EffectID(ctx), piece)
	})
	handOver := workflows.NewStep("hand-over", func(context.Context, string) (string, error) {
		return "", workflows.Final(errors.New("no car is left"))
	})
	return workflows.Define(rental, 1, func(ctx workflows.Context, deposit string) (string, error) {
		if _, err := book.Do(ctx, deposit); err != nil {
			return "", err
		}
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := book.Do(ctx, "apology for the "+deposit)
			return err
		})
		return handOver.Do(ctx, deposit)
	})
}

func (s *site) keepsRental() bool {
	number, err := s.StartBulkRepair(s.ctx, workflows.BulkRepair{Workflow: rental}, "")
	if err != nil { // the caller tries again
		return false
	}
	repair := must(explain.FollowBulk(s.ctx, s.Client, rental, number, func(workflows.BulkProgress) bool { return true }))
	failures := must(s.Failures(s.ctx, rental))
	return repair.Skipped.Repeat.Runs == 1 && len(failures.Groups) == 1 || len(failures.Forgotten) == 1
}
