package api

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// recheckInterval is how long a call that waits may outlive the rights of its caller.
const recheckInterval = 500 * time.Millisecond

// guard is the interceptor that checks the callers of one procedure.
type guard struct{ need need }

var _ connect.Interceptor = guard{}

// WrapUnary implements connect.Interceptor. Any call may wait, if only for its own body. So the rights
// are checked before the handler, while it runs, and again before the answer of a read.
func (g guard) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, r connect.AnyRequest) (connect.AnyResponse, error) {
		c := callerOf(ctx)
		if c.unchecked() {
			return next(ctx, r)
		}
		rights, err := g.need.check(ctx, c, r.Any())
		if err != nil {
			return nil, err
		}
		ctx, stop := whileAllowed(ctx, rights...)
		defer stop()
		response, err := next(ctx, r)
		if g.need.changes {
			if errors.As(err, new(cut)) || errors.Is(err, context.Canceled) {
				err = cmp.Or(withheld(ctx, nil), err)
			}
			return response, err // a change that took effect is no failure
		}
		if lost := c.stillNeeds(rights...); lost != nil {
			return nil, lost
		}
		if lost := whyCut(ctx); lost != nil {
			return nil, lost // the rights are back, but the handler did not finish
		}
		return response, err
	}
}

// WrapStreamingClient implements connect.Interceptor.
func (guard) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler implements connect.Interceptor: the first message names
// the object of the stream. The rights are checked again as long as it is open.
func (g guard) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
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
		checked := &checkedConn{StreamingHandlerConn: conn, ctx: ctx, caller: c, need: g.need, end: end}
		defer checked.stop()
		err := next(ctx, checked)
		if denied := event.AsError(context.Cause(ctx)); denied != nil && err != nil {
			return denied
		}
		return err
	}
}

// check refuses a request for which the caller lacks a right. It returns the rights that it checked.
func (n need) check(ctx context.Context, c caller, message any) (rights []core.Right, err error) {
	if n.rights != nil {
		request, err := generated(message)
		if err == nil {
			rights = n.rights(request)
		} else if c.grants() != nil { // else the handler decides
			return nil, invalid(err)
		}
	}
	err = c.needsFresh(ctx, rights...)
	if event.CodeOf(err) == event.CodeDenied {
		for _, right := range rights {
			c.lacked(right)
		}
	}
	return rights, err
}

func generated(message any) (proto.Message, error) {
	if f, ok := message.(interface{ Generated() (proto.Message, error) }); ok {
		return f.Generated()
	}
	return message.(proto.Message), nil // all that connect decodes here
}

// whileAllowed returns a context that ends, with the reason as its cause, when the caller loses its
// credential or one of the rights.
func whileAllowed(ctx context.Context, rights ...core.Right) (_ context.Context, stop func()) {
	c := callerOf(ctx)
	return while(ctx, func() error { return c.stillNeeds(rights...) })
}

// while returns a context that ends, with the error as its cause, when allowed fails.
func while(ctx context.Context, allowed func() error) (_ context.Context, stop func()) {
	if callerOf(ctx).unchecked() {
		return ctx, func() {}
	}
	ctx, end := context.WithCancelCause(ctx)
	first := callerOf(ctx).rechecks.start(func() bool {
		if ctx.Err() != nil {
			return false
		}
		err := allowed()
		if err != nil {
			end(cut{event.AsError(err)})
		}
		return err == nil
	})
	return ctx, func() { first.Stop(); end(nil) }
}

// cut is the cause of a context that while has ended.
type cut struct{ why *event.Error }

func (c cut) Error() string { return c.why.Error() }
func (c cut) Unwrap() error { return c.why }

// whyCut returns why while has ended a context; nil: it has not.
func whyCut(ctx context.Context) error {
	if c, ok := context.Cause(ctx).(cut); ok {
		return c.why
	}
	return nil
}

// withheld returns the error of a caller that has lost its rights while it waited for the outcome of a
// change, nil if it has not. The error lost itself would say that the change had no effect.
func withheld(ctx context.Context, lost error) error {
	if lost = cmp.Or(lost, whyCut(ctx)); lost == nil {
		return nil
	}
	callerOf(ctx).refused(event.AsError(lost))
	return event.Errorf(event.CodeOutcomeUnknown, "the request may have taken effect, but its caller may no longer get the outcome: %v", lost)
}

// checkedConn checks the first message of a stream. From then on it checks the same rights before each
// message that it sends, and from time to time.
type checkedConn struct {
	connect.StreamingHandlerConn
	ctx    context.Context // of the stream
	caller caller
	need   need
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

func (c *checkedConn) beginLocked(message any) (err error) {
	if c.caller.lost() {
		return errReopen()
	}
	if c.rights, err = c.need.check(c.ctx, c.caller, message); err == nil {
		c.timer = c.caller.rechecks.start(c.again)
	}
	return err
}

// Send implements connect.StreamingHandlerConn.
func (c *checkedConn) Send(message any) error {
	c.mu.Lock()
	err := c.checkLocked()
	c.mu.Unlock()
	if err != nil {
		return err
	}
	return c.StreamingHandlerConn.Send(message)
}

// again looks at a stream that sends nothing, and reports whether it goes on.
func (c *checkedConn) again() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.over && c.checkLocked() == nil
}

// checkLocked ends the stream if its caller is no longer known, or lacks a right by now.
func (c *checkedConn) checkLocked() error {
	if c.caller.stillNeeds(c.rights...) == nil {
		return nil
	}
	for _, right := range c.rights {
		c.caller.lacked(right)
	}
	err := errReopen()
	c.end(err)
	return err
}

// errReopen is not the refusal itself: the caller may have a newer token, and learns why if it has not.
func errReopen() error {
	return event.Errorf(event.CodeUnavailable, "the rights of the stream's caller have changed; open it again")
}

func (c *checkedConn) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.over = true
	if c.timer != nil {
		c.timer.Stop()
	}
}
