package subscriptionapi

import (
	"context"
	"net/http"
	"sync"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/api/internal/services/workflowapi"
)

type (
	deliverFrame   = wire.Frame[edriv1.DeliverRequest]
	deliveredFrame = wire.Frame[edriv1.DeliverResponse]
)

// maxSettlements bounds the requests in flight on a Deliver stream.
const maxSettlements = 4096

// deliverStream moves deliveries to a member, its settlements to the node, and their results back.
type deliverStream struct {
	service      *backend.Service
	caller       consensus.Caller
	refused      func(*event.Error) // see caller.refused
	subscription string
	member       *router.Member
	inFlight     *rpc.InFlight
	// Buffers that flush uses again.
	frame, spareDeliveries, spareResults []byte

	mu      sync.Mutex
	results []byte // fields of the DeliverResponse to send next
}

func registerDeliver(t *rpc.Table) {
	rpc.TwoWayStreamAtLeader(t, rpcnames.SubscriptionsDeliverProcedure, deliver,
		auth.On(core.Consume, core.Subscriptions, (*edriv1.DeliverRequest).GetSubscription).Unaudited(auth.DailyWork), rpc.AnyCommitSize)
}

func deliver(ctx context.Context, s *backend.Service, stream *connect.BidiStream[deliverFrame, deliveredFrame]) (err error) {
	frame, err := rpc.ReceiveFrame(stream)
	if err != nil {
		return rpc.NoFirstFrame(err)
	}
	first := new(wire.DeliverRequest)
	if err := first.Decode(frame); err != nil {
		return apierror.Invalid(err)
	}
	if err := checkSDK(stream.RequestHeader()); err != nil {
		return err
	}
	if err := s.Config.Node.Paused(); err != nil {
		return err
	}
	d := &deliverStream{service: s, caller: auth.CallerOf(ctx).Submits(), refused: auth.CallerOf(ctx).Refused, subscription: first.Subscription, inFlight: rpc.NewInFlight(maxSettlements)}
	d.caller.Lacked = func(right, _ core.Right) { // without a position, because the subscription records why this attempt failed
		auth.CallerOf(ctx).LackedIn(right, core.Right{Verb: core.Consume, Object: core.Subscriptions, Name: d.subscription})
	}
	d.member, err = ofSubscription(ctx, s, func() (*router.Member, error) { return s.Config.Router.Join(joinOf(first, stream.RequestHeader())) })
	if err != nil {
		return err
	}
	defer func() { d.member.Leave(err == nil) }()
	if err := d.take(ctx, first); err != nil {
		return err
	}
	if stream.RequestHeader().Get(foreign.JoinHeader) != "" {
		if err := stream.Send(&deliveredFrame{}); err != nil {
			return err
		}
	}
	return rpc.ServeDuplex(ctx, s, stream, rpc.ServedStream{InFlight: d.inFlight, Handle: d.handle, Flush: d.flush, Pushed: d.member.Ready(), Leave: d.member.Leave})
}

// checkSDK refuses a Go SDK that ignores effect keys, and would give its handlers other effect ids. Only the Go SDK sends
// abort.Header. Other callers, such as curl, need no header.
func checkSDK(header http.Header) error {
	if header.Get(abort.Header) != "" && header.Get(foreign.EffectKeysHeader) == "" {
		return event.Errorf(event.CodeInvalid, "the consumer's SDK is older than edri 0.7.0, and computes its own effect ids: upgrade the SDK")
	}
	return nil
}

func joinOf(r *wire.DeliverRequest, header http.Header) router.Join {
	return router.Join{
		Subscription: r.Subscription, Name: r.Member, Version: r.Version, Held: heldOf(r.Held), Answers: r.Answers,
		Instance: header.Get(foreign.InstanceHeader), Encode: appendDelivery,
	}
}

// appendDelivery appends a delivery to a DeliverResponse or a FetchResponse: the field has one number in both.
func appendDelivery(dst []byte, d *router.Delivery) []byte {
	says := wire.Delivery{Attempt: uint32(d.Attempt), Token: d.Token, Lease: d.Lease,
		Generation: d.Generation, Deadline: d.RequestDeadline, Last: d.Last, EffectKey: d.EffectKey, EventKey: d.EventKey}
	return wire.AppendDelivery(dst, &says, uint64(d.Record.Position), uint64(d.Record.Revision), d.Record.Stream, d.Record.Stamp, d.Record.Event,
		reading.Traces(d.Record))
}

func heldOf(list []wire.Held) []router.Held {
	var held []router.Held
	for _, h := range list {
		held = append(held, router.Held{Position: event.Position(h.Position), Token: h.Token})
	}
	return held
}

// handle takes a frame after the first.
func (d *deliverStream) handle(ctx context.Context, frame []byte) error {
	r := new(wire.DeliverRequest)
	if err := r.Decode(frame); err != nil {
		return apierror.Invalid(err)
	}
	if r.Subscription != "" && r.Subscription != d.subscription || len(r.Held) > 0 {
		return event.Errorf(event.CodeInvalid, "only a stream's first frame may have the fields subscription and held")
	}
	return d.take(ctx, r)
}

// take carries out a frame's requests.
func (d *deliverStream) take(ctx context.Context, r *wire.DeliverRequest) error {
	if len(r.Extend) > 0 {
		d.member.Extend(heldOf(r.Extend))
	}
	if len(r.GiveBack) > 0 {
		d.member.GiveBack(heldOf(r.GiveBack))
	}
	if err := d.settle(ctx, r.Settlements); err != nil {
		return err
	}
	if r.Credits > 0 {
		return d.member.AddCredits(int(min(r.Credits, 1<<31)))
	}
	return nil
}

// settle submits settlements, each as a commit of its own: the delivery first, then
// its effects.
func (d *deliverStream) settle(ctx context.Context, list []wire.Settling) error {
	if len(list) == 0 {
		return nil
	}
	if err := d.inFlight.Admit(ctx, len(list)); err != nil {
		return err
	}
	name := wire.AppendMessage(nil, 1, []byte(d.subscription))
	commits := make([][]byte, 0, len(list))
	ids := make([]uint64, 0, len(list))
	for _, s := range list {
		if wire.SettledPosition(s.Settle) >= uint64(event.FirstUnrecorded) {
			d.answer(s)
			continue
		}
		if s.Settle == nil {
			return event.Errorf(event.CodeInvalid, "settlement %d lacks the field settle", s.ID)
		}
		if !wire.IsOps(s.Effects) {
			return event.Errorf(event.CodeInvalid, "settlement %d: effects may have only the field ops", s.ID)
		}
		commit := make([]byte, 0, len(s.Settle)+len(name)+len(s.Effects)+24)
		commits, ids = append(commits, append(wire.AppendOp(commit, ops.Settle, s.Settle, name), s.Effects...)), append(ids, s.ID)
	}
	if len(commits) == 0 {
		return nil
	}
	d.service.Metrics.Commits.Add(float64(len(commits)))
	d.service.Submit(d.caller, commits, workflowapi.GateRepairs(ctx, d.service), func(i int, result []byte, err *event.Error) {
		d.refused(err)
		d.done(ids[i], result, err)
	})
	return nil
}

// done queues a result. It may be called by the goroutine that applies.
func (d *deliverStream) done(id uint64, result []byte, err *event.Error) {
	var failure []byte
	if err != nil {
		result, failure = nil, errorwire.Append(nil, err)
	}
	d.mu.Lock()
	d.results = wire.AppendSettled(d.results, id, result, failure)
	d.mu.Unlock()
	d.inFlight.Finish()
}

// flush sends deliveries, results and lost leases together. If the router has ended the member,
// flush returns the reason once nothing is left to send.
func (d *deliverStream) flush(send func([]byte) error) error {
	deliveries, lost, ended := d.member.Take(d.spareDeliveries)
	d.mu.Lock()
	results := d.results
	d.results = d.spareResults
	d.mu.Unlock()
	d.frame = rpc.Reuse(d.frame)
	for _, h := range lost {
		d.frame = wire.AppendLost(d.frame, uint64(h.Position), h.Token)
	}
	d.frame = append(append(d.frame, results...), deliveries...) // the order in which a member reads one frame
	d.spareDeliveries, d.spareResults = rpc.Reuse(deliveries), rpc.Reuse(results)
	if len(d.frame) == 0 {
		return ended
	}
	return rpc.SendInParts(d.frame, send)
}

// answer ends a request that is not recorded. If its response is refused, the member has failed.
func (d *deliverStream) answer(s wire.Settling) {
	response, only := wire.OnlyResponse(s.Effects)
	err := checkResponse(d.service, response)
	if !only {
		err = event.Errorf(event.CodeInvalid, "an unrecorded request may have a response and no other effects")
	}
	if err == nil {
		err = d.member.Answer(s.Settle, response)
	}
	d.done(s.ID, []byte{}, err)
}

// checkResponse checks an encoded response, if there is one, by the type of its request.
func checkResponse(s *backend.Service, encoded []byte) *event.Error {
	if encoded == nil {
		return nil
	}
	h, err := event.CheckEncoded(encoded, s.Config.Limits.EventData)
	if err != nil {
		return event.AsError(err)
	}
	if string(h.Kind) != event.KindResponse {
		return event.Errorf(event.CodeInvalid, "%s %q of a response: must be %s", event.AttrKind, h.Kind, event.KindResponse)
	}
	return s.Config.Types.CheckUnrecorded(encoded)
}
