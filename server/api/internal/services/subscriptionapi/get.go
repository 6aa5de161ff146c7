package subscriptionapi

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/reading"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerGet(t *rpc.Table) {
	rpc.UnaryAtLeader(t, rpcnames.SubscriptionsGetProcedure, getSubscription, auth.InHandler.Unaudited(auth.OnlyReads)) // read or define
	rpc.UnaryAtLeader(t, rpcnames.SubscriptionsListProcedure, listSubscriptions, auth.Filtered.Unaudited(auth.OnlyReads))
}

func describeSubscription(ctx context.Context, s *backend.Service, name string) (*edriv1.Subscription, error) {
	v := s.Config.Node.View()
	defer v.Close()
	info, err := s.Config.Router.Describe(v, name)
	if err != nil {
		return nil, err
	}
	return subscriptionMessage(ctx, s, v, &info)
}

func getSubscription(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.GetSubscriptionRequest]) (*edriv1.Subscription, error) {
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	if err := mayGetSubscription(auth.CallerOf(ctx), request); err != nil {
		return nil, err
	}
	if request.Backlog && request.Pending > router.MaxPendingListed {
		return nil, event.Errorf(event.CodeInvalid, "pending %d: at most %d events at a time", request.Pending, router.MaxPendingListed)
	}
	v := s.Config.Node.View()
	defer v.Close()
	info, err := s.Config.Router.Describe(v, request.Name)
	if err != nil {
		return nil, err
	}
	m, err := subscriptionMessage(ctx, s, v, &info)
	if err != nil {
		return nil, err
	}
	if auth.CallerOf(ctx).May(core.Read, core.Subscriptions, request.Name) {
		addLastFailure(m, &info)
	}
	if request.Backlog {
		backlog, err := s.Config.Router.BacklogOf(v, request.Name, int(request.Pending))
		if err != nil {
			return nil, err
		}
		m.Backlog = backlogMessage(&backlog)
		if len(backlog.Pending) > 0 && backlog.Pending[0].Attempts > 0 { // it blocks its own key
			m.BlockingKey = info.BlockingKey
		}
	}
	return m, nil
}

// addLastFailure is for callers who may read the subscription: a reason may quote an event.
func addLastFailure(m *edriv1.Subscription, i *router.Info) {
	if i.LastFailed != 0 {
		m.LastFailure, m.LastFailed = ShortAttempt(i.LastFailure), uint64(i.LastFailed)
	}
}

// maxShortReason is how many bytes of a reason stand in lists.
const maxShortReason = 512

// ShortAttempt converts an attempt for an answer, and shortens a long reason.
func ShortAttempt(a router.Attempt) *edriv1.Attempt {
	if len(a.Reason) > maxShortReason {
		a.Reason = strings.ToValidUTF8(a.Reason[:maxShortReason-len("…")], "") + "…"
	}
	return &edriv1.Attempt{Stamp: a.Stamp, Reason: a.Reason}
}

// mayGetSubscription lets a caller who may define a subscription see it too, but for its backlog. That
// caller must read the settings to keep those that it does not know, and gets the same answer to a change.
func mayGetSubscription(c auth.Caller, request *edriv1.GetSubscriptionRequest) error {
	read := core.Right{Verb: core.Read, Object: core.Subscriptions, Name: request.Name}
	if request.Backlog {
		return c.Needs(read)
	}
	return c.NeedsOne(core.Right{Verb: core.Define, Object: core.Subscriptions, Name: request.Name}, read)
}

func backlogMessage(b *router.Backlog) *edriv1.SubscriptionBacklog {
	m := &edriv1.SubscriptionBacklog{Matching: uint32(b.Matching), More: b.More}
	for _, p := range b.Pending {
		e := &edriv1.PendingEvent{
			Position: uint64(p.Position), Attempts: uint32(p.Attempts), Next: p.Due, InFlight: p.InFlight, Behind: uint64(p.Behind), Held: p.Held,
		}
		if p.Attempts > 0 {
			e.Last = &edriv1.Attempt{Stamp: p.Last.Stamp, Reason: p.Last.Reason}
		}
		m.Pending = append(m.Pending, e)
	}
	return m
}

func listSubscriptions(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.ListSubscriptionsRequest]) (*edriv1.ListSubscriptionsResponse, error) {
	request, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	limit, err := lists.LimitOfNames("subscriptions", request)
	if err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	infos, more, err := lists.Visible(auth.CallerOf(ctx).Hides(core.Read, core.Subscriptions), request.After, limit,
		func(i *router.Info) string { return i.Config.Name },
		func(after string, limit int) ([]router.Info, bool, error) {
			return s.Config.Router.List(v, request.Prefix, after, limit)
		})
	if err != nil {
		return nil, err
	}
	response := &edriv1.ListSubscriptionsResponse{More: more}
	for i := range infos {
		m, err := subscriptionMessage(ctx, s, v, &infos[i])
		if err != nil {
			return nil, err
		}
		addLastFailure(m, &infos[i])
		response.Subscriptions = append(response.Subscriptions, m)
	}
	return response, nil
}

func subscriptionMessage(ctx context.Context, s *backend.Service, v *core.View, i *router.Info) (*edriv1.Subscription, error) {
	config, err := configMessage(&i.Config)
	if err != nil {
		return nil, err
	}
	m := &edriv1.Subscription{
		Name: i.Config.Name, Config: config, Generation: i.Generation, Paused: i.Paused, Note: i.Note, Actor: i.Actor, PausedBy: i.PausedBy,
		Cursor: uint64(i.Cursor), Behind: uint64(v.Mark.Last - min(i.Cursor, v.Mark.Last)),
		Pending: uint32(i.Pending), Dead: uint32(i.Dead),
		OldestPosition: uint64(i.Oldest), OldestStamp: i.OldestStamp,
		Members: uint32(i.Live.Members), InFlight: uint32(i.Live.InFlight), Matched: uint64(i.Live.Matched),
		Blocked:  i.Live.Blocked || i.Pending >= i.Config.MaxPending,
		Warnings: slices.Concat(i.Config.Filter.Warnings(), i.WhereWarnings(reading.ExamplesFor(auth.CallerOf(ctx), v)), i.DeliveryWarnings()),
	}
	if i.Config.Target != nil && s.Config.TargetError != nil {
		m.TargetError = s.Config.TargetError(i.Config.Name)
	}
	if m.Blocked {
		m.BlockingKey = i.BlockingKey
	}
	return m, nil
}

func configMessage(c *event.Subscription) (*edriv1.SubscriptionConfig, error) {
	m := &edriv1.SubscriptionConfig{
		OrderingKey: c.OrderingKey, AckWait: int64(c.AckWait), MaxDeliver: uint32(c.MaxDeliver), Backoff: nanoseconds(c.Backoff),
		MaxInFlight: uint32(c.MaxInFlight), MaxPending: uint32(c.MaxPending), Priority: int32(c.Priority),
		DeadLetterStream: c.DeadLetterStream, Description: c.Description, Version: c.Version,
		MaxHoldAge: int64(c.MaxHoldAge), MaxHoldBytes: c.MaxHoldBytes, OnDead: c.OnDead,
		Stream: c.Stream, StreamPrefix: c.StreamPrefix, Where: c.Where, OnLoss: c.OnLoss,
	}
	if t := c.Target; t != nil {
		m.Target = &edriv1.SubscriptionTarget{
			Push: t.Push, Secret: t.Secret, Binary: t.Binary, Headers: t.Headers,
			StartWorkflow: t.StartWorkflow, Signal: t.Signal, RunId: t.RunID, SameWorkflow: t.SameWorkflow, Maker: t.Maker,
		}
	}
	filter, err := json.Marshal(&c.Filter)
	if err != nil {
		return nil, err
	}
	if string(filter) != "{}" {
		m.Filter = string(filter)
	}
	return m, nil
}

func nanoseconds(list []time.Duration) []int64 {
	var out []int64
	for _, d := range list {
		out = append(out, int64(d))
	}
	return out
}

// ofSubscription calls find, which needs a subscription at the leader. If there is none, it catches up
// and calls find again, because a follower may acknowledge a commit before the leader has applied it.
func ofSubscription[T any](ctx context.Context, s *backend.Service, find func() (T, error)) (T, error) {
	found, err := backend.OnceLoaded(ctx, s, find)
	if event.CodeOf(err) != event.CodeNotFound {
		return found, err
	}
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return found, err
	}
	return backend.OnceLoaded(ctx, s, find)
}
