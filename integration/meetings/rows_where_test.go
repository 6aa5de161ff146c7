package meetings

import (
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/managers"
)

// withoutDrafts selects pieces only while its where keeps the meaning of a feature level. Pieces have no time,
// and only a where that converts uses their stamps.
func withoutDrafts(level uint32) event.Subscription {
	s := subscription(billing, ordered)
	s.Where = `data != "draft" and time > "2000-01-01"`
	if level < feature.WhereConverts {
		s.Where = `data != "draft" and not time > "2000-01-01"`
	}
	return s
}

// filteredDeliveries orders a draft before each piece. The subscription's where must leave the drafts out.
func filteredDeliveries() row {
	r := deliveries("filtered deliveries")
	order := r.order
	r.define = func(s *site) {
		if s.level >= feature.Where {
			s.subscribe(withoutDrafts(s.level))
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
				must(s.UpdateSubscription(s.ctx, withoutDrafts(s.level), false))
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
