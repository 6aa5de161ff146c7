package rpc

import (
	"context"
	"io"
	"net/http"
	"path"
	"strings"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// Procedure is the row of one procedure of the schema.
type Procedure struct {
	Name    string // such as /edri.v1.Events/Commit
	Need    auth.Need
	handler func(*backend.Service, connect.HandlerOption) http.Handler
}

// Table has the rows of procedures. Unary and the functions below it add a row.
type Table []Procedure

// Service returns the full name of the procedure's service, such as edri.v1.Events.
func (p Procedure) Service() string { return path.Base(path.Dir(p.Name)) }

// The signatures of handlers.
type (
	unaryHandler[Req, Res any]        = func(context.Context, *backend.Service, *Req) (*Res, error)
	serverStreamHandler[Req, Res any] = func(context.Context, *backend.Service, *connect.Request[Req], *connect.ServerStream[Res]) error
	twoWayHandler[Req, Res any]       = func(context.Context, *backend.Service, *connect.BidiStream[Req, Res]) error
)

// Unary adds a procedure with one request and one response.
func Unary[Req, Res any](t *Table, name string, handle unaryHandler[Req, Res], n auth.Need) {
	*t = append(*t, Procedure{name, n, func(s *backend.Service, common connect.HandlerOption) http.Handler {
		return endLine(connect.NewUnaryHandler(name, func(ctx context.Context, r *connect.Request[Req]) (*connect.Response[Res], error) {
			limit, err := AnswerLimitOf(r.Header())
			if err != nil {
				return nil, err
			}
			response, err := handle(ctx, s, r.Msg)
			if err == nil {
				err = limit.Fit(response, n.Changes)
			}
			if err != nil {
				return nil, err
			}
			return connect.NewResponse(response), nil
		}, common))
	}})
}

// Decoded adapts a handler that needs only the request's message, and not its bytes.
func Decoded[M, Res any](handle unaryHandler[M, Res]) unaryHandler[wire.Frame[M], Res] {
	return func(ctx context.Context, s *backend.Service, f *wire.Frame[M]) (*Res, error) {
		request, err := f.Message()
		if err != nil {
			return nil, apierror.Invalid(err)
		}
		return handle(ctx, s, request)
	}
}

// OneOp returns a handler that commits its request as one operation. pick takes the response from the result.
func OneOp[M, Res any](op int32, pick func(*edriv1.OpResult) *Res) unaryHandler[wire.Frame[M], Res] {
	return func(ctx context.Context, s *backend.Service, f *wire.Frame[M]) (*Res, error) {
		result, err := backend.ExecuteFrame(ctx, s, op, f)
		if err != nil {
			return nil, err
		}
		return pick(result), nil
	}
}

// OpWithoutResult is OneOp for an operation whose response is empty.
func OpWithoutResult[M, Res any](op int32) unaryHandler[wire.Frame[M], Res] {
	return func(ctx context.Context, s *backend.Service, f *wire.Frame[M]) (*Res, error) {
		if _, err := f.Message(); err != nil {
			return nil, apierror.Invalid(err)
		}
		if _, err := s.Execute(ctx, wire.AppendOp(nil, op, f.Bytes, nil)); err != nil {
			return nil, err
		}
		return new(Res), nil
	}
}

// NamedOp returns a handler for an operation on a bucket, schedule or subscription. change commits
// the operation, and reads the new state by the name in the request.
func NamedOp[M, Res any](op int32, name func(*M) string,
	change func(context.Context, *backend.Service, int32, []byte, string) (*Res, error),
) unaryHandler[wire.Frame[M], Res] {
	return func(ctx context.Context, s *backend.Service, f *wire.Frame[M]) (*Res, error) {
		request, err := f.Message()
		if err != nil {
			return nil, apierror.Invalid(err)
		}
		return change(ctx, s, op, f.Bytes, name(request))
	}
}

// ServerStream adds a procedure with one request and a stream of responses.
func ServerStream[Req, Res any](t *Table, name string, handle serverStreamHandler[Req, Res], n auth.Need) {
	*t = append(*t, Procedure{name, n, func(s *backend.Service, common connect.HandlerOption) http.Handler {
		return connect.NewServerStreamHandler(name, func(ctx context.Context, r *connect.Request[Req], stream *connect.ServerStream[Res]) error {
			return handle(ctx, s, r, stream)
		}, common)
	}})
}

// AnyCommitSize is the option of a stream that many calls share. A client does not know that this node has a lower
// limit for commits. The node reads the frame all the same, and refuses one large commit without ending the stream.
var AnyCommitSize = connect.WithReadMaxBytes(2*event.DefaultLimits().Commit + 64<<10)

// TwoWayStream adds a procedure with a stream in each direction. Its options override the common ones.
func TwoWayStream[Req, Res any](t *Table, name string, handle twoWayHandler[Req, Res], n auth.Need, options ...connect.HandlerOption) {
	*t = append(*t, Procedure{name, n, func(s *backend.Service, common connect.HandlerOption) http.Handler {
		return connect.NewBidiStreamHandler(name, func(ctx context.Context, stream *connect.BidiStream[Req, Res]) error {
			return handle(ctx, s, stream)
		}, common, connect.WithHandlerOptions(options...))
	}})
}

// UnaryAtLeader is unary for a handler that needs the leader's memory, such as its leases or its
// workers. A follower checks the caller and passes the call on.
func UnaryAtLeader[M, Res any](t *Table, name string, handle unaryHandler[wire.Frame[M], Res], n auth.Need) {
	Unary(t, name, AtLeader(name, n.Changes, handle), n)
}

// TwoWayStreamAtLeader is the same for TwoWayStream.
func TwoWayStreamAtLeader[M, R any](t *Table, name string, handle twoWayHandler[wire.Frame[M], wire.Frame[R]], n auth.Need, options ...connect.HandlerOption) {
	TwoWayStream(t, name, streamAtLeader(name, handle), n, options...)
}

// Mount serves the procedure, behind the check of its rights.
func (p Procedure) Mount(mux *http.ServeMux, s *backend.Service) {
	mux.Handle(p.Name, p.handler(s, connect.WithHandlerOptions(
		connect.WithCodec(wire.Binary{}),
		connect.WithCodec(wire.JSON{}),
		connect.WithCodec(wire.JSON{Charset: true}),
		connect.WithReadMaxBytes(s.MaxMessage()),
		connect.WithCompressMinBytes(1024),
		connect.WithInterceptors(&interceptor{s}, auth.Guard{Need: p.Need}),
	)))
}

// endLine ends answers in JSON with a newline, so that a shell's prompt does not follow them on
// the same line.
func endLine(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, r)
		if h := w.Header(); strings.HasPrefix(h.Get("Content-Type"), "application/json") && h.Get("Content-Encoding") == "" {
			_, _ = io.WriteString(w, "\n") // the caller is gone otherwise
		}
	})
}
