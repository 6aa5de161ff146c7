package rpc

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// AtLeader has a call answered here if this node leads, else by the leader, so that a
// caller may come to any node. This node calls the leader as any client does: so the
// caller gets a whole answer or an error, in its own protocol, also if the leader dies.
// If the procedure changes state, a call that was sent and not answered has an unknown outcome.
func AtLeader[M, Res any](procedure string, changes bool, here unaryHandler[wire.Frame[M], Res]) unaryHandler[wire.Frame[M], Res] {
	return func(ctx context.Context, s *backend.Service, f *wire.Frame[M]) (*Res, error) {
		header := RequestHeader(ctx)
		url, err := s.LeaderElsewhere(header)
		if err != nil {
			return nil, err
		}
		if url == "" || f.Err != nil {
			s.AwaitLoops(ctx)
			response, err := here(ctx, s, f)
			return response, s.Leaderless(err)
		}
		ctx, cancel := s.UntilStop(ctx)
		defer cancel()
		request := connect.NewRequest(f)
		s.PassedOn(ctx, request.Header())
		if value := header.Get(foreign.EffectKeysHeader); value != "" {
			request.Header().Set(foreign.EffectKeysHeader, value)
		}
		sent := func() bool { return false }
		if changes {
			ctx, sent = watchConnection(ctx)
		}
		response, err := connect.NewClient[wire.Frame[M], Res](s.Members, url+procedure, backend.LeaderOptions).CallUnary(ctx, request)
		// An older leader refuses a procedure that it does not know with a bare HTTP status.
		if err != nil && sent() && !connect.IsWireError(err) && connect.CodeOf(err) != connect.CodeUnimplemented {
			return nil, event.Errorf(event.CodeOutcomeUnknown, "the leader did not answer; the change may have taken effect")
		}
		if err != nil {
			return nil, s.LeaderError(ctx, err)
		}
		return response.Msg, nil
	}
}

// RequestHeader returns the header of the unary call that is being served, or nil.
func RequestHeader(ctx context.Context) http.Header {
	if info, ok := connect.CallInfoForHandlerContext(ctx); ok {
		return info.RequestHeader()
	}
	return nil
}

// watchConnection returns the context for a call, and a function that reports whether the call got a connection.
func watchConnection(ctx context.Context) (_ context.Context, connected func() bool) {
	var got atomic.Bool
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { got.Store(true) }}), got.Load
}

// streamAtLeader is AtLeader for a stream: frames go both ways until a side ends it.
func streamAtLeader[M, R any](procedure string, here twoWayHandler[wire.Frame[M], wire.Frame[R]]) twoWayHandler[wire.Frame[M], wire.Frame[R]] {
	return func(ctx context.Context, s *backend.Service, in *connect.BidiStream[wire.Frame[M], wire.Frame[R]]) error {
		url, err := s.LeaderElsewhere(in.RequestHeader())
		if err != nil {
			return err
		}
		if url == "" {
			s.AwaitLoops(ctx)
			ctx, release := s.UntilSenderIsLost(ctx, in.RequestHeader())
			defer release()
			return s.Leaderless(here(ctx, s, in))
		}
		ctx, release := s.UntilStop(ctx)
		defer release()
		ctx, end := context.WithCancelCause(ctx)
		out := connect.NewClient[wire.Frame[M], wire.Frame[R]](abort.Client{Next: s.Members}, url+procedure, backend.LeaderOptions).CallBidiStream(ctx)
		s.PassedOn(ctx, out.RequestHeader())
		for _, name := range []string{wire.WorkerHeader, abort.Header, foreign.JoinHeader, foreign.InstanceHeader, foreign.EffectKeysHeader} {
			if value := in.RequestHeader().Get(name); value != "" {
				out.RequestHeader().Set(name, value)
			}
		}
		requests := make(chan struct{})
		go func() {
			defer close(requests)
			if err := passRequests(in, out); err != nil {
				end(err) // aborts the stream to the leader
			}
		}()
		err = s.LeaderError(ctx, passResponses(in, out))
		end(nil)
		stopReading(ctx)
		<-requests
		_ = out.CloseResponse() // it is over; the error is known
		return err
	}
}

// passRequests passes on the caller's frames until the caller ends its side. If the
// leader takes no more, passResponses learns why.
func passRequests[M, R any](in *connect.BidiStream[wire.Frame[M], wire.Frame[R]], out *connect.BidiStreamForClient[wire.Frame[M], wire.Frame[R]]) error {
	refused := out.Send(nil) // the header: the leader may have something to say first
	for refused == nil {
		f, err := in.Receive()
		switch {
		case errors.Is(err, io.EOF):
			_ = out.CloseRequest()
			return nil
		case err != nil:
			return err
		case f.Err != nil:
			return apierror.Invalid(f.Err)
		}
		refused = out.Send(f)
	}
	return nil
}

// passResponses passes on the leader's frames until the leader ends the stream.
func passResponses[M, R any](in *connect.BidiStream[wire.Frame[M], wire.Frame[R]], out *connect.BidiStreamForClient[wire.Frame[M], wire.Frame[R]]) error {
	for {
		f, err := out.Receive()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = in.Send(f)
		}
		if err != nil {
			return err
		}
	}
}
