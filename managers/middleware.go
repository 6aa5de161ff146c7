package managers

import (
	"context"
	"encoding/json"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/worker/middleware"
)

// Middleware runs around each call of a handler, or each attempt of a workflow's step. Use it to set a tenant or
// to report errors. It must call next once, with ctx or a context derived from ctx, and wait for it.
//
// If next returns an error, the attempt fails with that error, whatever the middleware returns. Otherwise an error
// of the middleware fails the attempt.
type Middleware func(ctx context.Context, work Work, next func(context.Context) error) error

// Work describes a call to a Middleware, which must not change the memo or the event.
type Work struct {
	Name  string          // the name of the step, or of the handler's subscription
	Run   string          // the ID of the step's run; empty for a handler
	Memo  json.RawMessage // the memo of the step's run; nil if there is none
	Event *event.Recorded // the handler's event; nil for a step
}

// around calls a Go handler inside the manager's middleware.
func (r *run) around(ctx context.Context, d *Delivery, f func(context.Context) (Effects, error)) (Effects, error) {
	return middleware.Call(ctx, r.cfg.Around, Work{Name: r.cfg.Subscription.Name, Event: &d.Recorded}, f)
}

// withMiddleware returns a handler that calls h inside the manager's middleware.
func (r *run) withMiddleware(h handler) handler {
	if h == nil || len(r.cfg.Around) == 0 {
		return h
	}
	return func(ctx context.Context, d *Delivery) (Effects, error) {
		return r.around(ctx, d, func(ctx context.Context) (Effects, error) { return h(ctx, d) })
	}
}

// tunnelWithMiddleware is withMiddleware for the handler of a tunnel.
func (r *run) tunnelWithMiddleware(h tunnelHandler) tunnelHandler {
	return func(ctx context.Context, s *served) error {
		_, err := r.around(ctx, s.delivery, func(ctx context.Context) (Effects, error) { return Effects{}, h(ctx, s) })
		return err
	}
}
