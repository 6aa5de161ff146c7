package api

import (
	"context"
	"sync"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// recheckInterval is how long a stream may outlive the rights of its caller.
const recheckInterval = 500 * time.Millisecond

// guard is the interceptor that checks the rights of callers by the table.
type guard struct{}

var _ connect.Interceptor = guard{}

// WrapUnary implements connect.Interceptor.
func (guard) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, r connect.AnyRequest) (connect.AnyResponse, error) {
		if err := check(callerOf(ctx), r.Spec().Procedure, r.Any()); err != nil {
			return nil, err
		}
		return next(ctx, r)
	}
}

// WrapStreamingClient implements connect.Interceptor.
func (guard) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler implements connect.Interceptor: the first message names
// the object of the stream. The rights are checked again as long as it is open.
func (guard) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		c := callerOf(ctx)
		if c.rights == nil {
			return next(ctx, conn)
		}
		ctx, end := context.WithCancelCause(ctx)
		defer end(nil)
		if f := flowOf(ctx); f != nil {
			conn = &heldConn{StreamingHandlerConn: conn, ctx: ctx, flow: f}
		}
		checked := &checkedConn{StreamingHandlerConn: conn, caller: c, end: end}
		defer checked.stop()
		err := next(ctx, checked)
		if denied := event.AsError(context.Cause(ctx)); denied != nil && err != nil {
			return denied
		}
		return err
	}
}

// check refuses a request for which the caller lacks a right.
func check(c caller, procedure string, message any) error {
	if c.grants() == nil {
		return nil
	}
	n, known := needs[procedure]
	switch {
	case !known:
		return event.Errorf(event.CodeDenied, "%s may not call %s", c.principal, procedure)
	case n.rights == nil:
		return nil
	}
	request, err := generated(message)
	if err != nil {
		return invalid(err)
	}
	return c.needs(n.rights(request)...)
}

func generated(message any) (proto.Message, error) {
	if f, ok := message.(interface{ Generated() (proto.Message, error) }); ok {
		return f.Generated()
	}
	return message.(proto.Message), nil // all that connect decodes here
}

// whileAllowed returns a context that ends, with the reason as its cause, when the caller loses its
// credential or one of the rights. It is for long calls that are not streams of connect.
func whileAllowed(ctx context.Context, rights ...core.Right) (_ context.Context, stop func()) {
	c := callerOf(ctx)
	if c.rights == nil {
		return ctx, func() {}
	}
	ctx, end := context.WithCancelCause(ctx)
	var again func()
	again = func() {
		if err := c.stillNeeds(rights...); err != nil {
			end(err)
		} else if ctx.Err() == nil {
			time.AfterFunc(recheckInterval, again)
		}
	}
	first := time.AfterFunc(recheckInterval, again)
	return ctx, func() { first.Stop(); end(nil) }
}

// checkedConn checks the first message of a stream, and from then on the rights that it needs.
type checkedConn struct {
	connect.StreamingHandlerConn
	caller caller
	end    context.CancelCauseFunc

	mu     sync.Mutex
	began  bool
	rights []core.Right
	timer  *time.Timer
	over   bool
}

// Receive implements connect.StreamingHandlerConn.
func (c *checkedConn) Receive(message any) error {
	if err := c.StreamingHandlerConn.Receive(message); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.began {
		return nil
	}
	c.began = true
	return c.beginLocked(message)
}

func (c *checkedConn) beginLocked(message any) error {
	procedure := c.Spec().Procedure
	if err := check(c.caller, procedure, message); err != nil {
		return err
	}
	if rights := needs[procedure].rights; rights != nil {
		request, err := generated(message)
		if err != nil {
			return nil // the handler refuses it
		}
		c.rights = rights(request)
	}
	c.timer = time.AfterFunc(recheckInterval, c.again)
	return nil
}

// again ends the stream if its caller is no longer known, or lacks a right by now.
func (c *checkedConn) again() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.over {
		return
	}
	if err := c.caller.stillNeeds(c.rights...); err != nil {
		// Not the error itself: the caller may have a newer token, and learns why if it has not.
		c.end(event.Errorf(event.CodeUnavailable, "the rights of the stream's caller have changed; open it again"))
		return
	}
	c.timer.Reset(recheckInterval)
}

func (c *checkedConn) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.over = true
	if c.timer != nil {
		c.timer.Stop()
	}
}
