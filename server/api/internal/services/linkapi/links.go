package linkapi

import (
	"context"
	"net/http"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

const (
	// linkEpochHeader has the epoch that a link expects at its address.
	linkEpochHeader = "Edri-Link-Epoch"
	// maxPushed bounds the batches of one stream that wait for their results.
	maxPushed = 64
)

func registerLinks(t *rpc.Table) {
	onLinks(t, rpcnames.LinksCreateProcedure, auth.ChangesInHandler.Audited("edri.control.created"), backend.Links.Create)
	onLinks(t, rpcnames.LinksUpdateProcedure, auth.ChangesInHandler.Audited("edri.control.changed"), backend.Links.Update)
	onLinks(t, rpcnames.LinksGetProcedure, auth.On(core.Read, core.Links, (*edriv1.LinkRequest).GetName).Unaudited(auth.OnlyReads),
		func(l backend.Links, ctx context.Context, _ consensus.Caller, r *edriv1.LinkRequest) (*edriv1.Link, error) {
			return l.Get(ctx, r.Name)
		})
	onLinks(t, rpcnames.LinksListProcedure, auth.Filtered.Unaudited(auth.OnlyReads),
		func(l backend.Links, ctx context.Context, c consensus.Caller, _ *edriv1.ListLinksRequest) (*edriv1.ListLinksResponse, error) {
			return l.List(ctx, c)
		})
	onLinks(t, rpcnames.LinksPauseProcedure, auth.On(core.Control, core.Links, (*edriv1.PauseLinkRequest).GetName).Audited("edri.control.paused"),
		func(l backend.Links, ctx context.Context, _ consensus.Caller, r *edriv1.PauseLinkRequest) (*edriv1.Link, error) {
			return l.Pause(ctx, r.Name, r.Note)
		})
	onLinks(t, rpcnames.LinksResumeProcedure, auth.On(core.Control, core.Links, (*edriv1.LinkRequest).GetName).Audited("edri.control.resumed"),
		func(l backend.Links, ctx context.Context, _ consensus.Caller, r *edriv1.LinkRequest) (*edriv1.Link, error) {
			return l.Resume(ctx, r.Name)
		})
	onLinks(t, rpcnames.LinksSkipProcedure, auth.On(core.Control, core.Links, (*edriv1.SkipLinkEventRequest).GetName).Audited("edri.control.skipped"),
		func(l backend.Links, ctx context.Context, _ consensus.Caller, r *edriv1.SkipLinkEventRequest) (*edriv1.Link, error) {
			return l.Skip(ctx, r.Name, r.Position)
		})
	onLinks(t, rpcnames.LinksDeleteProcedure, auth.ChangesInHandler.Audited("edri.control.deleted"),
		func(l backend.Links, ctx context.Context, c consensus.Caller, r *edriv1.LinkRequest) (*edriv1.DeleteLinkResponse, error) {
			return &edriv1.DeleteLinkResponse{}, l.Delete(ctx, c, r.Name)
		})
	rpc.UnaryAtLeader(t, rpcnames.LinksGreetProcedure, greetLink, auth.ChangesInHandler.Audited("edri.control.accepted"))
	rpc.ServerStream(t, rpcnames.LinksPullProcedure, pullLink, auth.On(core.Connect, core.Links, (*edriv1.LinkPull).GetName).Unaudited(auth.DailyWork))
	rpc.TwoWayStreamAtLeader(t, rpcnames.LinksPushProcedure, pushLink, auth.On(core.Connect, core.Links, (*edriv1.LinkPush).GetName).Unaudited(auth.DailyWork))
}

// onLinks adds a procedure that the leader's connector answers.
func onLinks[M, Res any](t *rpc.Table, name string, n auth.Need, call func(backend.Links, context.Context, consensus.Caller, *M) (*Res, error)) {
	rpc.UnaryAtLeader(t, name, rpc.Decoded(func(ctx context.Context, s *backend.Service, request *M) (*Res, error) {
		ctx, cancel := s.UntilStop(ctx)
		defer cancel()
		return call(s.Config.Links, ctx, auth.CallerOf(ctx).Submits(), request)
	}), n)
}

// decodeLeniently decodes a message of another cluster, which may run a newer version.
func decodeLeniently[M any](f *wire.Frame[M], m proto.Message) error {
	err := f.Err
	if err == nil {
		err = proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(f.Bytes, m)
	}
	if err != nil {
		return apierror.Invalid(err)
	}
	return nil
}

func greetLink(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.LinkGreeting]) (*edriv1.LinkWelcome, error) {
	greeting := new(edriv1.LinkGreeting)
	if err := decodeLeniently(f, greeting); err != nil {
		return nil, err
	}
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	return s.Config.Links.Greet(ctx, auth.CallerOf(ctx).Submits(), greeting)
}

func pullLink(ctx context.Context, s *backend.Service, r *connect.Request[wire.Frame[edriv1.LinkPull]], stream *connect.ServerStream[edriv1.LinkBatch]) error {
	request, err := r.Msg.Message()
	if err != nil {
		return apierror.Invalid(err)
	}
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	return s.WhyEnded(s.Config.Links.Pull(ctx, auth.CallerOf(ctx).Submits(), request, stream.Send))
}

func pushLink(ctx context.Context, s *backend.Service, stream *connect.BidiStream[wire.Frame[edriv1.LinkPush], wire.Frame[edriv1.LinkPushed]]) error {
	type result struct {
		done bool
		err  error
	}
	var mu sync.Mutex
	var results []*result // in the order of the batches
	flight, caller := rpc.NewInFlight(maxPushed), auth.CallerOf(ctx).Submits()
	flight.Full = func() bool {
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
	return rpc.ServeDuplex(ctx, s, stream, rpc.ServedStream{
		InFlight: flight,
		Handle: func(ctx context.Context, frame []byte) error {
			push, err := (&wire.Frame[edriv1.LinkPush]{Bytes: frame}).Message()
			if err != nil {
				return apierror.Invalid(err)
			}
			for _, b := range push.Batches {
				if err := flight.Admit(ctx, 1); err != nil {
					return err
				}
				r := new(result)
				mu.Lock()
				results = append(results, r)
				mu.Unlock()
				s.Config.Links.Push(ctx, caller, push.Name, push.Epoch, b, func(err error) {
					mu.Lock()
					r.done, r.err = true, err
					mu.Unlock()
					flight.Finish()
				})
			}
			return nil
		},
		Flush: func(send func([]byte) error) error {
			for r := next(); r != nil; r = next() {
				var frame []byte
				if r.err != nil {
					frame = wire.AppendMessage(nil, 1, errorwire.Append(nil, s.Failures.Public(ctx, r.err)))
				}
				if err := send(frame); err != nil {
					return err
				}
			}
			return nil
		},
	})
}

// CheckLinkEpoch refuses the call of a link that expects another cluster or epoch here.
func CheckLinkEpoch(s *backend.Service, r *http.Request) *event.Error {
	if want := r.Header[linkEpochHeader]; len(want) > 0 && want[0] != s.Epoch().String() {
		return event.Errorf(event.CodeUnavailable, "this node is of another cluster or epoch than the link expects")
	}
	return nil
}
