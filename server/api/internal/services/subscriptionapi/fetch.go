package subscriptionapi

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type fetchedFrame = wire.Frame[edriv1.FetchResponse]

const (
	// maxFetched is how many deliveries one call fetches or extends.
	maxFetched = 1000
	// maxFetchWait bounds how long a caller that has vanished may still be given events.
	maxFetchWait = 5 * time.Minute
)

func registerFetch(t *rpc.Table) {
	rpc.UnaryAtLeader(t, rpcnames.SubscriptionsFetchProcedure, rpc.Decoded(fetch),
		auth.On(core.Consume, core.Subscriptions, (*edriv1.FetchRequest).GetSubscription).Unaudited(auth.DailyWork))
	rpc.UnaryAtLeader(t, rpcnames.SubscriptionsExtendProcedure, rpc.Decoded(extend),
		auth.On(core.Consume, core.Subscriptions, (*edriv1.ExtendRequest).GetSubscription).Unaudited(auth.DailyWork))
}

// fetch answers with the next deliveries. This node leads.
func fetch(ctx context.Context, s *backend.Service, r *edriv1.FetchRequest) (*fetchedFrame, error) {
	limit, err := lists.Limit("deliveries", r.Limit, 1, maxFetched)
	if err != nil {
		return nil, err
	}
	wait := time.Duration(r.Wait)
	if wait < 0 || wait > maxFetchWait {
		return nil, event.Errorf(event.CodeInvalid, "wait %v: must be between 0 and %v", wait, maxFetchWait)
	}
	if err := s.Config.Node.Paused(); err != nil {
		return nil, err
	}
	// A follower may acknowledge a commit before the leader has applied it.
	if err := s.Await(ctx, backend.Freshness{Linearizable: wait == 0}); err != nil {
		return nil, err
	}
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	fetch := router.Fetch{Subscription: r.Subscription, Version: r.Version, Limit: limit, Encode: appendDelivery}
	deadline := time.Now().Add(wait)
	deliveries, err := ofSubscription(ctx, s, func() ([]byte, error) {
		fetch.Wait = max(time.Until(deadline), 0) // a second call gets only the rest of the wait
		return s.Config.Router.Fetch(ctx, fetch)
	})
	if err != nil {
		return nil, s.WhyEnded(err)
	}
	return &fetchedFrame{Bytes: deliveries}, nil
}

func extend(_ context.Context, s *backend.Service, r *edriv1.ExtendRequest) (*edriv1.ExtendResponse, error) {
	if n := len(r.Held) + len(r.GiveBack); n > maxFetched {
		return nil, event.TooLarge("deliveries to extend or give back", int64(n), maxFetched)
	}
	if err := s.Config.Node.Paused(); err != nil {
		return nil, err
	}
	lost, lease, err := s.Config.Router.Extend(r.Subscription, heldOfMessages(r.Held), heldOfMessages(r.GiveBack))
	if err != nil {
		return nil, err
	}
	response := &edriv1.ExtendResponse{Lease: int64(lease)}
	for _, h := range lost {
		response.Lost = append(response.Lost, &edriv1.Held{Position: uint64(h.Position), Token: h.Token})
	}
	return response, nil
}

func heldOfMessages(list []*edriv1.Held) []router.Held {
	held := make([]router.Held, len(list))
	for i, h := range list {
		held[i] = router.Held{Position: event.Position(h.Position), Token: h.Token}
	}
	return held
}
