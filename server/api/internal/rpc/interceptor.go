package rpc

import (
	"context"
	"errors"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/server/api/internal/backend"
)

// interceptor counts requests and turns handlers' errors into connect's.
type interceptor struct{ service *backend.Service }

var _ connect.Interceptor = (*interceptor)(nil)

// WrapUnary implements connect.Interceptor.
func (i *interceptor) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, r connect.AnyRequest) (connect.AnyResponse, error) {
		began := time.Now()
		response, err := next(ctx, r)
		err = i.service.Failures.RPC(ctx, r.Peer().Protocol, err)
		procedure := r.Spec().Procedure
		i.service.Metrics.Requests.WithLabelValues(procedure, outcomeLabel(ctx, err)).Inc()
		i.service.Metrics.Seconds.WithLabelValues(procedure).Observe(time.Since(began).Seconds())
		return response, err
	}
}

// WrapStreamingHandler implements connect.Interceptor.
func (i *interceptor) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		procedure := conn.Spec().Procedure
		open := i.service.Metrics.Open.WithLabelValues(procedure)
		open.Inc()
		defer open.Dec()
		Unbuffered(conn.ResponseHeader())
		err := i.service.Failures.RPC(ctx, conn.Peer().Protocol, next(ctx, conn))
		i.service.Metrics.Requests.WithLabelValues(procedure, outcomeLabel(ctx, err)).Inc()
		return err
	}
}

// WrapStreamingClient implements connect.Interceptor.
func (i *interceptor) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// outcomeLabel counts a call whose caller has hung up as canceled. Clients end their open calls in this way when they
// exit, so it is not a failure of the node.
func outcomeLabel(ctx context.Context, err error) string {
	if connect.CodeOf(err) == connect.CodeUnavailable && errors.Is(ctx.Err(), context.Canceled) {
		return connect.CodeCanceled.String()
	}
	return codeLabel(err)
}

func codeLabel(err error) string {
	if err == nil {
		return "ok"
	}
	if e, ok := errors.AsType[*connect.Error](err); ok {
		return e.Code().String()
	}
	return connect.CodeUnknown.String()
}
