package meetings

import (
	"context"
	"slices"

	"github.com/edri-io/edri/decider"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// deciders orders each piece by a command with an id, and repeats that command.
func deciders() row {
	pieces := decider.Decider[int, string, string]{
		Events: []schema.Type{schema.Notification[string](ordered)},
		Evolve: func(count int, _ string) int { return count + 1 },
		Decide: func(_ int, piece string) ([]string, error) { return []string{piece}, nil },
	}
	r := deliveries("deciders")
	r.order = func(s *site, p *piece) {
		for range 2 {
			if a := must(pieces.Execute(s.ctx, s.Client, orders+"/"+p.name, p.name, p.name)); a.State != 1 {
				s.Errorf("%s was ordered %d times", p.name, a.State)
			}
		}
	}
	const why = "a command keeps only its events, so this is the cell of deliveries"
	r.senseless = map[string]string{"second site": why, "made again": why, "deploy": why, "outage": why}
	return r
}

// ledgers has a handler that books each piece in one aggregate, with enough events for a snapshot. Another writer
// comes first once for each delivery. Each version of the program has another Evolve.
func ledgers() row {
	r := deliveries("ledgers")
	r.program = func(s *site) {
		c, factor := s.Client, 1+int(s.version%2)
		ledger := decider.Decider[int, int, int]{
			Events:    []schema.Type{schema.Notification[int]("ledger.entry")},
			Evolve:    func(sum, n int) int { return sum + n },
			Decide:    func(_, count int) ([]int, error) { return slices.Repeat([]int{1}, count), nil },
			Snapshots: "ledgers",
		}
		if factor == 2 {
			ledger.Evolve = func(sum, n int) int { return sum + 2*n }
		}
		s.handle(billing, ordered, func(ctx context.Context, piece string) (managers.Effects, error) {
			effects, err := s.bill(ctx, piece)
			if err != nil {
				return effects, err
			}
			a, err := ledger.Prepare(ctx, c, &effects, "ledger", "", 100)
			if err != nil {
				return effects, err
			}
			if a.State != factor*int(a.Revision) {
				s.Errorf("the ledger has the sum %d at revision %d, with the factor %d", a.State, a.Revision, factor)
			}
			_, err = ledger.Execute(ctx, c, "ledger", managers.DeliveryFrom(ctx).EffectID(), 1)
			return effects, err
		})
	}
	return r
}
