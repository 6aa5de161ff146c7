package meetings

import (
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// streamChecks orders and books pieces under conditions on the stream of orders, which some columns delete.
func streamChecks() row {
	r := deliveries("stream checks")
	r.program = func(s *site) {
		w := s.world
		s.handle(billing, ordered, func(ctx context.Context, piece string) (managers.Effects, error) {
			effects, err := w.bill(ctx, piece)
			effects.CheckStream(orders, event.ExpectExists)
			return effects, err
		})
	}
	r.order = func(s *site, p *piece) {
		head, err := s.Stream(s.ctx, orders, client.ReadOptions{})
		if event.CodeOf(err) != event.CodeNotFound {
			check(err)
		}
		unchanged := client.CheckStreamOp(orders, event.Expected(head.Revision))
		must(s.Commit(s.ctx, unchanged, client.AppendOp(orders, event.ExpectAny, p.event())))
		second := p.event()
		second.ID += "-again"
		if _, err := s.Commit(s.ctx, unchanged, client.AppendOp("elsewhere", event.ExpectAny, second)); event.CodeOf(err) != event.CodeCheckFailed {
			s.Errorf("a second order of %s: got %v, want check_failed", p.name, err)
		}
	}
	const why = "a check keeps nothing, so this is the cell of deliveries"
	r.senseless = map[string]string{"second site": why, "made again": why, "deploy": why, "outage": why}
	return r
}
