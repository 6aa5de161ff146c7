package api

import (
	"context"
	"net/http"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/spans"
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
// A commit that would then be too large for this node stays as it is.
func (s *service) carryTrace(ctx context.Context, commit []byte) []byte {
	if !spans.On() {
		return commit
	}
	trace, _ := ctx.Value(traceKey{}).(spans.Context)
	carried := spans.Carry(commit, trace, spans.Context{}, func() bool {
		v := s.cfg.Node.View()
		defer v.Close()
		return v.Feature >= feature.Traces
	})
	if len(carried) > s.cfg.Limits.Commit {
		return commit
	}
	return carried
}
