package backend

import (
	"context"
	"net/http"

	"github.com/edri-io/edri/internal/format/spans"
)

type traceKey struct{}

// WithTrace keeps the trace of a request's headers in its context, if this node records spans.
func WithTrace(ctx context.Context, h http.Header) context.Context {
	if !spans.On() {
		return ctx
	}
	return context.WithValue(ctx, traceKey{}, spans.OfHeader(h))
}

// CarryTrace gives the request's trace to the events and starts of a commit that have none.
// A commit that would then be too large for this node stays as it is.
func (s *Service) CarryTrace(ctx context.Context, commit []byte) []byte {
	if !spans.On() {
		return commit
	}
	trace, _ := ctx.Value(traceKey{}).(spans.Context)
	carried := spans.Carry(commit, trace, spans.Context{})
	if len(carried) > s.Config.Limits.Commit {
		return commit
	}
	return carried
}
