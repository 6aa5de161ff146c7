package subscriptionapi

import (
	"cmp"
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerWait(t *rpc.Table) {
	rpc.UnaryAtLeader(t, rpcnames.SubscriptionsWaitProcedure, rpc.Decoded(waitSubscription),
		auth.On(core.Read, core.Subscriptions, (*edriv1.WaitSubscriptionRequest).GetName).Unaudited(auth.OnlyReads))
}

// waitSubscription answers once a subscription has handled all events up to a position, or
// when the wait is over.
func waitSubscription(ctx context.Context, s *backend.Service, request *edriv1.WaitSubscriptionRequest) (*edriv1.SubscriptionHandled, error) {
	to := event.Position(request.Position)
	if to == 0 || to > s.Last() {
		if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
			return nil, err
		}
		last := s.Last()
		if to > last {
			return nil, event.Errorf(event.CodeNotFound, "there is no event at position %d: the journal ends at %d", to, last)
		}
		to = cmp.Or(to, last)
	}
	wait, cancel := s.UntilStop(ctx)
	defer cancel()
	if request.Wait != 0 {
		wait, cancel = context.WithTimeout(wait, max(time.Duration(request.Wait), 0))
		defer cancel()
	}
	h, err := ofSubscription(ctx, s, func() (router.Handled, error) {
		return s.Config.Router.AwaitHandled(wait, s.Config.Node, request.Name, to)
	})
	switch {
	case err != nil:
		return nil, err
	case !h.Done && s.Config.Lifetime.Err() != nil:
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
