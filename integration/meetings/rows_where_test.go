package meetings

import (
	"context"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// withoutDrafts selects pieces only if its where converts. Pieces have no time, and only such a where uses their stamps.
func withoutDrafts() event.Subscription {
	s := subscription(billing, ordered)
	s.Where = `data != "draft" and time > "2000-01-01"`
	return s
}

// filteredDeliveries orders a draft before each piece. The subscription's where must leave the drafts out.
func filteredDeliveries() row {
	r := deliveries("filtered deliveries")
	order := r.order
	r.define = func(s *site) { s.subscribe(withoutDrafts()) }
	r.program = func(s *site) {
		w := s.world
		s.handle(billing, ordered, func(ctx context.Context, piece string) (managers.Effects, error) {
			if piece == "draft" {
				w.Error("a draft was delivered")
			}
			return w.bill(ctx, piece)
		})
	}
	r.order = func(s *site, p *piece) {
		draft := p.event()
		draft.ID += "-draft"
		draft.Data = []byte(`"draft"`)
		must(s.Append(s.ctx, orders, event.ExpectAny, draft))
		order(s, p)
	}
	return r
}
