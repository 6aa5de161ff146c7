package api

import (
	"cmp"
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router"
)

func addSubscriptionsWait(t *table) {
	unaryAtLeader(t, edriv1connect.SubscriptionsWaitProcedure, decoded((*service).waitSubscription),
		on(core.Read, core.Subscriptions, (*edriv1.WaitSubscriptionRequest).GetName).unaudited(onlyReads))
}

// waitSubscription answers once a subscription has handled all events up to a position, or
// when the wait is over.
func (s *service) waitSubscription(ctx context.Context, request *edriv1.WaitSubscriptionRequest) (*edriv1.SubscriptionHandled, error) {
	to := event.Position(request.Position)
	if to == 0 || to > s.last() {
		if err := s.await(ctx, freshness{linearizable: true}); err != nil {
			return nil, err
		}
		last := s.last()
		if to > last {
			return nil, event.Errorf(event.CodeNotFound, "there is no event at position %d: the journal ends at %d", to, last)
		}
		to = cmp.Or(to, last)
	}
	wait, cancel := s.untilStop(ctx)
	defer cancel()
	if request.Wait != 0 {
		wait, cancel = context.WithTimeout(wait, max(time.Duration(request.Wait), 0))
		defer cancel()
	}
	h, err := ofSubscription(ctx, s, func() (router.Handled, error) { return s.cfg.Router.AwaitHandled(wait, s.cfg.Node, request.Name, to) })
	switch {
	case err != nil:
		return nil, err
	case !h.Done && s.cfg.Lifetime.Err() != nil:
		return nil, event.Errorf(event.CodeUnavailable, "the node is stopping")
	case !h.Done && ctx.Err() != nil:
		return nil, context.Cause(ctx)
	}
	m := &edriv1.SubscriptionHandled{Position: uint64(to), Handled: h.Done}
	for _, p := range h.Dead {
		m.Dead = append(m.Dead, uint64(p))
	}
	for _, p := range h.Held {
		m.Held = append(m.Held, uint64(p))
	}
	for _, p := range h.Lost {
		m.Lost = append(m.Lost, uint64(p))
	}
	return m, nil
}
