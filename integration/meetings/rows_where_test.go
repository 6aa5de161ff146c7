package meetings

import (
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/managers"
)

// filteredDeliveries orders a draft before each piece. The subscription's where must leave the drafts out.
func filteredDeliveries() row {
	r := deliveries("filtered deliveries")
	filtered := subscription(billing, ordered)
	filtered.Where = `data != "draft"`
	order := r.order
	r.define = func(s *site) {
		if s.level >= feature.Where {
			s.subscribe(filtered)
			return
		}
		unfiltered := subscription(billing, ordered)
		unfiltered.Description = "waits for the upgrade"
		s.subscribe(unfiltered)
	}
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
		if s.level >= feature.Where {
			if must(s.Subscription(s.ctx, billing, client.Linearizable)).Description != "" {
				must(s.UpdateSubscription(s.ctx, filtered, false))
			}
			draft := p.event()
			draft.ID += "-draft"
			draft.Data = []byte(`"draft"`)
			must(s.Append(s.ctx, orders, event.ExpectAny, draft))
		}
		order(s, p)
	}
	return r
}
