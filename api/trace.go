package api

import (
	"context"
	"net/http"

	"github.com/edri-io/edri/internal/feature"
	"github.com/edri-io/edri/internal/spans"
)

type traceKey struct{}

// withTrace keeps the trace of a request's headers in its context, if this node records spans.
func withTrace(ctx context.Context, h http.Header) context.Context {
	if !spans.On() {
		return ctx
	}
	return context.WithValue(ctx, traceKey{}, spans.OfHeader(h))
}

// carryTrace gives the request's trace to the events and starts of a commit that have none.
func (s *service) carryTrace(ctx context.Context, commit []byte) []byte {
	if !spans.On() {
		return commit
	}
	trace, _ := ctx.Value(traceKey{}).(spans.Context)
	return spans.Carry(commit, trace, "", func() bool {
		v := s.cfg.Node.View()
		defer v.Close()
		return v.Feature >= feature.Traces
	})
}
