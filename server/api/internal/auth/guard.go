package auth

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
	"github.com/edri-io/edri/server/api/internal/apierror"
)

// RecheckInterval is how long a call that waits may outlive the rights of its caller.
const RecheckInterval = 500 * time.Millisecond

// Guard is the interceptor that checks the callers of one procedure.
type Guard struct{ Need Need }

var _ connect.Interceptor = Guard{}

// WrapUnary implements connect.Interceptor. Any call may wait, if only for its own body. So the rights
// are checked before the handler, while it runs, and again before the answer of a read.
func (g Guard) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, r connect.AnyRequest) (connect.AnyResponse, error) {
		c := CallerOf(ctx)
		if c.Unchecked() {
			return next(ctx, r)
		}
		rights, err := g.Need.check(ctx, c, r.Any())
		if err != nil {
			return nil, err
		}
		ctx, stop := WhileAllowed(ctx, rights...)
		defer stop()
		response, err := next(ctx, r)
		if g.Need.Changes {
			if errors.As(err, new(cut)) || errors.Is(err, context.Canceled) {
				err = cmp.Or(Withheld(ctx, nil), err)
			}
			return response, err // a change that took effect is no failure
		}
		if lost := c.StillNeeds(rights...); lost != nil {
			return nil, lost
		}
		if lost := WhyCut(ctx); lost != nil {
			return nil, lost // the rights are back, but the handler did not finish
		}
		return response, err
	}
}

// WrapStreamingClient implements connect.Interceptor.
func (Guard) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler implements connect.Interceptor: the first message names
// the object of the stream. The rights are checked again as long as it is open.
func (g Guard) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		c := CallerOf(ctx)
		if c.Rights == nil {
			return next(ctx, conn)
		}
		ctx, end := context.WithCancelCause(ctx)
		defer end(nil)
		if f := FlowOf(ctx); f != nil {
			conn = &heldConn{StreamingHandlerConn: conn, ctx: ctx, flow: f}
		}
		checked := &checkedConn{StreamingHandlerConn: conn, ctx: ctx, caller: c, need: g.Need, end: end}
		defer checked.stop()
		err := next(ctx, checked)
		if denied := event.AsError(context.Cause(ctx)); denied != nil && err != nil {
			return denied
		}
		return err
	}
}

// check refuses a request for which the caller lacks a right. It returns the rights that it checked.
func (n Need) check(ctx context.Context, c Caller, message any) (rights []core.Right, err error) {
	if n.Rights != nil {
		request, err := generated(message)
		if err == nil {
			rights = n.Rights(request)
		} else if c.Grants() != nil { // else the handler decides
			return nil, apierror.Invalid(err)
		}
	}
	err = c.NeedsFresh(ctx, rights...)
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

// WhileAllowed returns a context that ends, with the reason as its cause, when the caller loses its
// credential or one of the rights.
func WhileAllowed(ctx context.Context, rights ...core.Right) (_ context.Context, stop func()) {
	c := CallerOf(ctx)
	return While(ctx, func() error { return c.StillNeeds(rights...) })
}

// While returns a context that ends, with the error as its cause, when allowed fails.
func While(ctx context.Context, allowed func() error) (_ context.Context, stop func()) {
	if CallerOf(ctx).Unchecked() {
		return ctx, func() {}
	}
	ctx, end := context.WithCancelCause(ctx)
	first := CallerOf(ctx).rechecks.start(func() bool {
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

// WhyCut returns why while has ended a context; nil: it has not.
func WhyCut(ctx context.Context) error {
	if c, ok := context.Cause(ctx).(cut); ok {
		return c.why
	}
	return nil
}

// Withheld returns the error of a caller that has lost its rights while it waited for the outcome of a
// change, nil if it has not. The error lost itself would say that the change had no effect.
func Withheld(ctx context.Context, lost error) error {
	if lost = cmp.Or(lost, WhyCut(ctx)); lost == nil {
		return nil
	}
	CallerOf(ctx).Refused(event.AsError(lost))
	return event.Errorf(event.CodeOutcomeUnknown, "the request may have taken effect, but its caller may no longer get the outcome: %v", lost)
}

// checkedConn checks the first message of a stream. From then on it checks the same rights before each
// message that it sends, and from time to time.
type checkedConn struct {
	connect.StreamingHandlerConn
	ctx    context.Context // of the stream
	caller Caller
	need   Need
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
	if c.caller.Lost() {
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
	if c.caller.StillNeeds(c.rights...) == nil {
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
