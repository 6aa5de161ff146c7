package api

import (
	"context"
	"net/http"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Links has the procedures of edri.v1.Links; see connector.Connector.
type Links interface {
	Create(context.Context, consensus.Caller, *edriv1.CreateLinkRequest) (*edriv1.Link, error)
	Update(context.Context, consensus.Caller, *edriv1.UpdateLinkRequest) (*edriv1.Link, error)
	Get(ctx context.Context, name string) (*edriv1.Link, error)
	List(context.Context, consensus.Caller) (*edriv1.ListLinksResponse, error)
	Pause(ctx context.Context, name, note string) (*edriv1.Link, error)
	Resume(ctx context.Context, name string) (*edriv1.Link, error)
	Skip(ctx context.Context, name string, position uint64) (*edriv1.Link, error)
	Delete(ctx context.Context, caller consensus.Caller, name string) error
	Greet(context.Context, consensus.Caller, *edriv1.LinkGreeting) (*edriv1.LinkWelcome, error)
	Pull(ctx context.Context, caller consensus.Caller, r *edriv1.LinkPull, send func(*edriv1.LinkBatch) error) error
	Push(ctx context.Context, caller consensus.Caller, name string, epoch []byte, b *edriv1.LinkBatch, done func(error))
}

const (
	// linkEpochHeader has the epoch that a link expects at its address.
	linkEpochHeader = "Edri-Link-Epoch"
	// maxPushed bounds the batches of one stream that wait for their results.
	maxPushed = 64
)

func addLinks(t *table) {
	onLinks(t, edriv1connect.LinksCreateProcedure, changesInHandler.audited("edri.control.created"), backendLinks.Create)
	onLinks(t, edriv1connect.LinksUpdateProcedure, changesInHandler.audited("edri.control.changed"), backendLinks.Update)
	onLinks(t, edriv1connect.LinksGetProcedure, on(core.Read, core.Links, (*edriv1.LinkRequest).GetName).unaudited(onlyReads),
		func(l backendLinks, ctx context.Context, _ consensus.Caller, r *edriv1.LinkRequest) (*edriv1.Link, error) {
			return l.Get(ctx, r.Name)
		})
	onLinks(t, edriv1connect.LinksListProcedure, filtered.unaudited(onlyReads),
		func(l backendLinks, ctx context.Context, c consensus.Caller, _ *edriv1.ListLinksRequest) (*edriv1.ListLinksResponse, error) {
			return l.List(ctx, c)
		})
	onLinks(t, edriv1connect.LinksPauseProcedure, on(core.Control, core.Links, (*edriv1.PauseLinkRequest).GetName).audited("edri.control.paused"),
		func(l backendLinks, ctx context.Context, _ consensus.Caller, r *edriv1.PauseLinkRequest) (*edriv1.Link, error) {
			return l.Pause(ctx, r.Name, r.Note)
		})
	onLinks(t, edriv1connect.LinksResumeProcedure, on(core.Control, core.Links, (*edriv1.LinkRequest).GetName).audited("edri.control.resumed"),
		func(l backendLinks, ctx context.Context, _ consensus.Caller, r *edriv1.LinkRequest) (*edriv1.Link, error) {
			return l.Resume(ctx, r.Name)
		})
	onLinks(t, edriv1connect.LinksSkipProcedure, on(core.Control, core.Links, (*edriv1.SkipLinkEventRequest).GetName).audited("edri.control.skipped"),
		func(l backendLinks, ctx context.Context, _ consensus.Caller, r *edriv1.SkipLinkEventRequest) (*edriv1.Link, error) {
			return l.Skip(ctx, r.Name, r.Position)
		})
	onLinks(t, edriv1connect.LinksDeleteProcedure, changesInHandler.audited("edri.control.deleted"),
		func(l backendLinks, ctx context.Context, c consensus.Caller, r *edriv1.LinkRequest) (*edriv1.DeleteLinkResponse, error) {
			return &edriv1.DeleteLinkResponse{}, l.Delete(ctx, c, r.Name)
		})
	unaryAtLeader(t, edriv1connect.LinksGreetProcedure, (*service).greetLink, changesInHandler.audited("edri.control.accepted"))
	serverStream(t, edriv1connect.LinksPullProcedure, (*service).pullLink, on(core.Connect, core.Links, (*edriv1.LinkPull).GetName).unaudited(dailyWork))
	twoWayStreamAtLeader(t, edriv1connect.LinksPushProcedure, (*service).pushLink, on(core.Connect, core.Links, (*edriv1.LinkPush).GetName).unaudited(dailyWork))
}

// onLinks adds a procedure that the leader's connector answers.
func onLinks[M, Res any](t *table, name string, n need, call func(backendLinks, context.Context, consensus.Caller, *M) (*Res, error)) {
	unaryAtLeader(t, name, decoded(func(s *service, ctx context.Context, request *M) (*Res, error) {
		ctx, cancel := s.untilStop(ctx)
		defer cancel()
		return call(s.cfg.Links, ctx, callerOf(ctx).submits(), request)
	}), n)
}

// decodeLeniently decodes a message of another cluster, which may run a newer version.
func decodeLeniently[M any](f *wire.Frame[M], m proto.Message) error {
	err := f.Err
	if err == nil {
		err = proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(f.Bytes, m)
	}
	if err != nil {
		return invalid(err)
	}
	return nil
}

func (s *service) greetLink(ctx context.Context, f *wire.Frame[edriv1.LinkGreeting]) (*edriv1.LinkWelcome, error) {
	greeting := new(edriv1.LinkGreeting)
	if err := decodeLeniently(f, greeting); err != nil {
		return nil, err
	}
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	return s.cfg.Links.Greet(ctx, callerOf(ctx).submits(), greeting)
}

func (s *service) pullLink(ctx context.Context, r *connect.Request[wire.Frame[edriv1.LinkPull]], stream *connect.ServerStream[edriv1.LinkBatch]) error {
	request, err := r.Msg.Message()
	if err != nil {
		return invalid(err)
	}
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	return s.whyEnded(s.cfg.Links.Pull(ctx, callerOf(ctx).submits(), request, stream.Send))
}

func (s *service) pushLink(ctx context.Context, stream *connect.BidiStream[wire.Frame[edriv1.LinkPush], wire.Frame[edriv1.LinkPushed]]) error {
	type result struct {
		done bool
		err  error
	}
	var mu sync.Mutex
	var results []*result // in the order of the batches
	flight, caller := newInFlight(maxPushed), callerOf(ctx).submits()
	flight.full = func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(results) >= maxPushed
	}
	next := func() (r *result) {
		mu.Lock()
		defer mu.Unlock()
		if len(results) > 0 && results[0].done {
			r, results = results[0], results[1:]
		}
		return r
	}
	return serveDuplex(ctx, s, stream, servedStream{
		inFlight: flight,
		handle: func(ctx context.Context, frame []byte) error {
			push, err := (&wire.Frame[edriv1.LinkPush]{Bytes: frame}).Message()
			if err != nil {
				return invalid(err)
			}
			for _, b := range push.Batches {
				if err := flight.admit(ctx, 1); err != nil {
					return err
				}
				r := new(result)
				mu.Lock()
				results = append(results, r)
				mu.Unlock()
				s.cfg.Links.Push(ctx, caller, push.Name, push.Epoch, b, func(err error) {
					mu.Lock()
					r.done, r.err = true, err
					mu.Unlock()
					flight.finish()
				})
			}
			return nil
		},
		flush: func(send func([]byte) error) error {
			for r := next(); r != nil; r = next() {
				var frame []byte
				if r.err != nil {
					frame = wire.AppendMessage(nil, 1, event.AppendError(nil, s.failures.public(ctx, r.err)))
				}
				if err := send(frame); err != nil {
					return err
				}
			}
			return nil
		},
	})
}

// checkLinkEpoch refuses the call of a link that expects another cluster or epoch here.
func (s *service) checkLinkEpoch(r *http.Request) *event.Error {
	if want := r.Header[linkEpochHeader]; len(want) > 0 && want[0] != s.epoch().String() {
		return event.Errorf(event.CodeUnavailable, "this node is of another cluster or epoch than the link expects")
	}
	return nil
}

// backendLinks is the node's connector. It has the methods of api.Links.
type backendLinks interface {
	Create(context.Context, consensus.Caller, *edriv1.CreateLinkRequest) (*edriv1.Link, error)
	Update(context.Context, consensus.Caller, *edriv1.UpdateLinkRequest) (*edriv1.Link, error)
	Get(ctx context.Context, name string) (*edriv1.Link, error)
	List(context.Context, consensus.Caller) (*edriv1.ListLinksResponse, error)
	Pause(ctx context.Context, name, note string) (*edriv1.Link, error)
	Resume(ctx context.Context, name string) (*edriv1.Link, error)
	Skip(ctx context.Context, name string, position uint64) (*edriv1.Link, error)
	Delete(ctx context.Context, caller consensus.Caller, name string) error
	Greet(context.Context, consensus.Caller, *edriv1.LinkGreeting) (*edriv1.LinkWelcome, error)
	Pull(ctx context.Context, caller consensus.Caller, r *edriv1.LinkPull, send func(*edriv1.LinkBatch) error) error
	Push(ctx context.Context, caller consensus.Caller, name string, epoch []byte, b *edriv1.LinkBatch, done func(error))
}
