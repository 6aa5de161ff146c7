package subscriptionapi

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/reading"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

// Bounds of one ListDead.
const (
	defaultDead = 100
	maxDead     = 1000
)

func registerDeadLetters(t *rpc.Table) {
	rpc.Unary(t, rpcnames.SubscriptionsListDeadProcedure, rpc.Decoded(listDead),
		auth.On(core.Read, core.Subscriptions, (*edriv1.ListDeadRequest).GetSubscription).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.SubscriptionsRedriveProcedure, redrive, auth.ByCommit.Audited("edri.control.redriven"))
	rpc.Unary(t, rpcnames.SubscriptionsDismissProcedure, rpc.OneOp[edriv1.Dismiss](ops.Dismiss, (*edriv1.OpResult).GetDismissed), auth.ByCommit.Audited("edri.control.dismissed"))
}

// redrive leaves out the dead letters that cannot be delivered any more, so that they stay listed and are not counted.
// Apply cannot do that, because it does not read the journal.
func redrive(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.Redrive]) (*edriv1.Redriven, error) {
	execute := rpc.OneOp[edriv1.Redrive](ops.Redrive, (*edriv1.OpResult).GetRedriven)
	request, err := f.Message()
	if err != nil || len(request.Positions) > maxDead || !auth.CallerOf(ctx).May(core.Control, core.Subscriptions, request.Subscription) {
		return execute(ctx, s, f) // it refuses the request
	}
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	positions, leftOut, err := router.Redrivable(v, request.Subscription, request.Positions, s.Config.Node.Now())
	v.Close()
	switch {
	case err != nil:
		return nil, err
	case !leftOut:
		return execute(ctx, s, f)
	case len(positions) == 0: // without positions, the operation would take all dead letters
		return &edriv1.Redriven{}, nil
	}
	body, err := proto.Marshal(&edriv1.Redrive{Subscription: request.Subscription, Positions: positions})
	if err != nil {
		return nil, err
	}
	result, err := s.ExecuteOp(ctx, ops.Redrive, body)
	return result.GetRedriven(), err
}

func listDead(ctx context.Context, s *backend.Service, request *edriv1.ListDeadRequest) (*edriv1.ListDeadResponse, error) {
	limit, err := lists.Limit("dead letters", request.Limit, defaultDead, maxDead)
	if err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	subscription, found, err := router.SubscriptionOf(v, request.Subscription)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, event.Errorf(event.CodeNotFound, "subscription %q does not exist", request.Subscription)
	}
	letters, more, err := router.DeadOf(v, subscription.ID, event.Position(request.After), limit)
	if err != nil {
		return nil, err
	}
	response := &edriv1.ListDeadResponse{More: more}
	hides := auth.CallerOf(ctx).Hides(core.Read, core.Streams)
	size := 0
	for _, l := range letters {
		if size >= rpc.FullPageBytes {
			response.More = true
			break
		}
		m := &edriv1.DeadLetter{Position: uint64(l.Position), Stamp: l.Stamp}
		if m.Event, err = reading.RecordedMessage(v, l.Position); err != nil {
			return nil, err
		}
		for _, a := range l.Attempts {
			if m.Event == nil {
				a.Reason = "" // it may quote the deleted event
			}
			m.Attempts = append(m.Attempts, &edriv1.Attempt{Stamp: a.Stamp, Reason: a.Reason})
		}
		if m.Event != nil && hides != nil && hides(m.Event.Stream) {
			m.Event, m.Hidden = nil, true
		}
		response.Dead = append(response.Dead, m)
		size += proto.Size(m)
	}
	return response, nil
}
