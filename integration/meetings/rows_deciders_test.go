package meetings

import (
	"github.com/edri-io/edri/decider"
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
