package requestapi

import (
	"cmp"
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

type (
	sendFrame    = wire.Frame[edriv1.SendRequest]
	outcomeFrame = wire.Frame[edriv1.RequestOutcome]
)

func registerRequests(t *rpc.Table) {
	rpc.Unary(t, rpcnames.RequestsSendProcedure, sendRequest, auth.ByCommit.Unaudited(auth.DailyWork))
	rpc.Unary(t, rpcnames.RequestsCallProcedure, call, auth.ByCommit.Unaudited(auth.DailyWork))
	rpc.Unary(t, rpcnames.RequestsAttachProcedure, rpc.Decoded(attach), auth.InHandler.Unaudited(auth.OnlyReads))
}

func sendRequest(ctx context.Context, s *backend.Service, f *sendFrame) (*edriv1.RequestSent, error) {
	if _, _, err := decodeRequest(f); err != nil {
		return nil, apierror.Invalid(err)
	}
	r, err := s.ExecuteOp(ctx, ops.SendRequest, f.Bytes)
	if err != nil {
		return nil, err
	}
	sent := r.GetRequestSent()
	epoch, restored, err := epochAt(s, event.Position(sent.Position))
	sent.Epoch, sent.Restored = epoch[:], restored
	return sent, backend.Committed(err)
}

// call sends a request that asks for a responder, and waits. Where the answer to the
// call is lost the caller attaches, or sends the same event again.
func call(ctx context.Context, s *backend.Service, f *sendFrame) (*outcomeFrame, error) {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	return callUntil(ctx, s, f)
}

// callUntil is call with a context that ends when the node stops.
func callUntil(ctx context.Context, s *backend.Service, f *sendFrame) (*outcomeFrame, error) {
	request, typ, err := decodeRequest(f)
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	c := auth.CallerOf(ctx)
	mayAsk := func() error {
		if c.Grants() == nil {
			return c.StillNeeds()
		}
		rights := core.Appends([]byte(request.Stream), request.Event)
		if request.Origin != "" {
			rights = append(rights, core.Right{Verb: core.Connect, Object: core.Links, Name: request.Link})
		}
		return c.StillNeeds(rights...)
	}
	// A switch need not know the types: an unrecorded request comes over a link without a key.
	if s.Config.Types.IsUnrecorded(string(typ)) || request.Origin != "" && request.Once == nil && s.Config.Types.Kind(string(typ)) == "" {
		if err := mayAsk(); err != nil {
			return nil, err
		}
		outcome, err := rpc.AtLeader(rpcnames.RequestsCallProcedure, false, ask)(ctx, s, f)
		return outcome, cmp.Or(auth.Withheld(ctx, mayAsk()), err)
	}
	body := f.Bytes
	if !request.Call {
		body = append(body[:len(body):len(body)], callField...)
	}
	sent, err := sendCall(ctx, s, request.Once != nil, body)
	if err != nil {
		return nil, err
	}
	outcome, err := outcomeOf(ctx, s, event.Position(sent.GetPosition()), true)
	if err = cmp.Or(auth.Withheld(ctx, mayAsk()), backend.Committed(err)); err != nil {
		return nil, err
	}
	if request.Gather <= 1 && hasNoResponder(outcome) {
		return nil, event.Errorf(event.CodeNoResponder, "no linked cluster receives a request of type %s", typ)
	}
	outcome.Replayed = sent.GetReplayed()
	return &outcomeFrame{Bytes: outcome.Encode()}, nil
}

// hasNoResponder reports whether the links have found no cluster that answers a request.
func hasNoResponder(o *wire.RequestOutcome) bool {
	var r wire.Recorded
	if len(o.Responses) != 1 || r.Decode(o.Responses[0]) != nil {
		return false
	}
	h, err := event.ScanHeader(r.Event)
	return err == nil && string(h.Type) == forward.NoResponderType
}

// decodeRequest returns a request and its event's type. If the event has no kind, the frame gets one.
func decodeRequest(f *sendFrame) (request wire.SendRequest, typ []byte, err error) {
	if err := cmp.Or(f.Err, request.Decode(f.Bytes)); err != nil {
		return request, nil, err
	}
	h, err := event.ScanHeader(request.Event)
	if err != nil || h.Kind == nil {
		err = addKind(f) // the check of the commit describes an invalid event
	}
	return request, h.Type, err
}

// addKind gives the kind request to an event without a kind.
func addKind(f *sendFrame) error {
	request, err := f.Message()
	e := request.GetEvent()
	if e == nil || e.Attributes[event.AttrKind] != nil {
		return err
	}
	if e.Attributes == nil {
		e.Attributes = map[string]*edriv1.CloudEvent_CloudEventAttributeValue{}
	}
	e.Attributes[event.AttrKind] = &edriv1.CloudEvent_CloudEventAttributeValue{
		Attr: &edriv1.CloudEvent_CloudEventAttributeValue_CeString{CeString: event.KindRequest},
	}
	f.Bytes, err = wire.Binary{}.Marshal(request)
	return err
}

// callField is SendRequest.call = true.
var callField = []byte{4 << 3, 1}

func attach(ctx context.Context, s *backend.Service, request *edriv1.AttachRequest) (*outcomeFrame, error) {
	if request.Position == 0 {
		return nil, event.Errorf(event.CodeInvalid, "position 0: positions begin at 1")
	}
	p := event.Position(request.Position)
	err := awaitExisting(ctx, s, p)
	if err == nil || event.CodeOf(err) == event.CodeNotFound {
		err = cmp.Or(checkRequestEpoch(ctx, s, p, request.Epoch), err)
	}
	if err != nil {
		return nil, err
	}
	wait, stop := s.UntilStop(ctx)
	defer stop()
	if request.Wait != 0 {
		var cancel context.CancelFunc
		wait, cancel = context.WithTimeout(wait, max(time.Duration(request.Wait), 0))
		defer cancel()
	}
	outcome, err := outcomeOf(wait, s, p, false)
	if err != nil {
		return nil, err
	}
	epoch, _, err := epochAt(s, p)
	outcome.Epoch = epoch[:]
	return &outcomeFrame{Bytes: outcome.Encode()}, err
}

// awaitExisting waits until this node has applied a position, which may be newer than
// its last. If the cluster has no such position, the error is not_found.
func awaitExisting(ctx context.Context, s *backend.Service, p event.Position) error {
	if p <= s.Last() {
		return s.Await(ctx, backend.Freshness{})
	}
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return err
	}
	if last := s.Last(); p > last {
		return event.Errorf(event.CodeNotFound, "there is no request at position %d: the journal ends at %d", p, last)
	}
	return nil
}

// isSender reports whether the caller sent a request. sent: it has just sent it, or a duplicate of it.
// Requests of anonymous callers, and of the cluster itself, have no sender.
func isSender(c auth.Caller, q *router.Request, sent bool) bool {
	return c.Grants() == nil || q.Sender == c.Principal || q.Sender == "" && sent
}

// mayLearn checks, before it waits, that the caller sent a request or may read it: positions can be
// guessed. The error is that of a position without a request.
func mayLearn(ctx context.Context, s *backend.Service, p event.Position, sent bool) error {
	c := auth.CallerOf(ctx)
	if c.Grants() == nil {
		return nil
	}
	v := s.Config.Node.View()
	defer v.Close()
	q, found, err := router.RequestOf(v, p)
	if err != nil || found && isSender(c, &q, sent) {
		return err
	}
	if r, err := v.Journal().Get(p); found && err == nil && c.May(core.Read, core.Streams, r.Stream) {
		return nil
	}
	return router.NoRequest(p)
}

// outcomeOf waits for a request's outcome, which this node's own apply brings. sent: see isSender. Who
// did not send it gets only the responses that it may read. ctx must end when the node stops.
func outcomeOf(ctx context.Context, s *backend.Service, p event.Position, sent bool) (*wire.RequestOutcome, error) {
	if err := mayLearn(ctx, s, p, sent); err != nil {
		return nil, err
	}
	q, err := s.Config.Router.Await(ctx, s.Config.Node, p)
	if err != nil {
		return nil, err
	}
	if q.State == router.RequestOpen && s.Config.Lifetime.Err() != nil {
		return nil, event.Errorf(event.CodeUnavailable, "the node is stopping")
	}
	m := &wire.RequestOutcome{Position: uint64(p), Deadline: q.Deadline, State: uint64(requestStates[q.State])}
	v := s.Config.Node.View()
	defer v.Close()
	c := auth.CallerOf(ctx)
	gone := 0
	for _, p := range q.Responses {
		switch r, err := v.Journal().Get(p); {
		case event.CodeOf(err) == event.CodeCompacted:
			gone++
		case err != nil:
			return nil, err
		case isSender(c, &q, sent) || c.May(core.Read, core.Streams, r.Stream):
			m.Responses = append(m.Responses, reading.EncodeRecord(&r))
		}
	}
	if gone > 0 && gone == len(q.Responses) {
		return nil, router.ResponseGone(p)
	}
	if q.State == router.RequestExpired && len(q.Responses) == 0 {
		if _, err := v.Journal().Get(p); event.CodeOf(err) == event.CodeCompacted {
			return nil, event.Errorf(event.CodeCompacted, "a purge or retention has deleted request %d, which had no response by its deadline; a handler may still have done its work", p)
		}
	}
	return m, nil
}

var requestStates = map[router.RequestState]edriv1.RequestOutcome_State{
	router.RequestOpen:     edriv1.RequestOutcome_OPEN,
	router.RequestAnswered: edriv1.RequestOutcome_ANSWERED,
	router.RequestExpired:  edriv1.RequestOutcome_EXPIRED,
}
