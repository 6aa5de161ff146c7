package client

import (
	"context"
	"errors"
	"net"
	"net/http/httptrace"
	"sync/atomic"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
)

// once calls one server after another, as ask does, for a call that must not have its
// effect twice: it is tried again only while it had none for certain. Else the error
// is outcome_unknown.
func (c *Client) once(ctx context.Context, call func(context.Context, *server) error) error {
	var unknown error
	err := c.ask(ctx, func(ctx context.Context, n *server) error {
		err := c.tellUnsent(ctx, n, call)
		if mayHaveHappened(err) {
			unknown = outcomeUnknown("it may have taken effect: "+fromRPC(err).Error(), context.Cause(ctx))
			return unknown
		}
		return err
	})
	if unknown != nil {
		return unknown
	}
	return err
}

// deleteOnce is once for a call that deletes something by its name: a repeat could delete
// another thing of that name, made since. After a lost answer, one that find does not find
// counts as deleted.
func (c *Client) deleteOnce(ctx context.Context, call func(context.Context, *server) error, find func(context.Context) error) error {
	err := c.once(ctx, call)
	if event.CodeOf(err) == event.CodeOutcomeUnknown && event.CodeOf(find(ctx)) == event.CodeNotFound {
		return nil
	}
	return err
}

// repeat calls one server after another, as ask does, for a call that has an effect
// but may be repeated: an outcome that is not known is found out by the next try.
// When it gives up after such, the error is outcome_unknown.
func (c *Client) repeat(ctx context.Context, call func(context.Context, *server) error) error {
	return c.repeatAt(ctx, c.servers.any, brief, call)
}

// repeatAt is repeat at the servers that next returns.
func (c *Client) repeatAt(ctx context.Context, next func() *server, length callLength, call func(context.Context, *server) error) error {
	unknown := false
	err := c.retry(ctx, next, length, func(ctx context.Context, n *server) error {
		err := c.tellUnsent(ctx, n, call)
		if err == nil {
			return nil
		}
		if oversized(err) { // as the next answer would be
			return outcomeUnknown("it may have taken effect: "+fromRPC(err).Error(), nil)
		}
		if e := fromRPC(err); e.Code == event.CodeOutcomeUnknown && e.Size > e.Max { // the server has held that answer back
			return e
		}
		if mayHaveHappened(err) {
			unknown = true
			if e := fromRPC(err); !retryable(e.Code) {
				return event.Errorf(event.CodeUnavailable, "%s", e.Message)
			}
		}
		return err
	})
	if err != nil && unknown && retryable(fromRPC(err).Code) {
		last := fromRPC(err) // it gave up by itself
		if g, ok := errors.AsType[*gaveUp](err); ok {
			last = g.last
		}
		return &gaveUp{error: event.Errorf(event.CodeOutcomeUnknown, "it may have taken effect: %v", err), last: last}
	}
	return err
}

// mayHaveHappened reports whether a call that ended with err may have had its effect
// nevertheless: the server says so, or its answer is lost.
func mayHaveHappened(err error) bool {
	if err == nil {
		return false
	}
	switch fromRPC(err).Code {
	case event.CodeOutcomeUnknown, event.CodeDeadlineExceeded:
		return true
	case event.CodeUnauthenticated, event.CodeDenied, event.CodeInternal:
		return false // a proxy says so before it passes a call on
	}
	return !answered(err) && !neverSent(err)
}

// tookEffect is the error of a call that had its effect, and whose answer cannot be told
// because of err.
func tookEffect(err error) error {
	if err == nil {
		return nil
	}
	return outcomeUnknown("the change took effect, but its result could not be read; do not repeat it", err)
}

// neverSent reports whether the call had no bytes, or no connection on which it could have gone.
func neverSent(err error) bool {
	var unsent *unsentError
	var dial *net.OpError
	return errors.Is(err, wire.ErrUnencodable) || errors.As(err, &unsent) || errors.As(err, &dial) && dial.Op == "dial" || refusalOfTLS(err) != nil
}

// unsentError is why a call failed that had no connection yet.
type unsentError struct{ error }

func (e *unsentError) Unwrap() error { return e.error }

// tellUnsent makes the error of a call without a connection an *unsentError: where the
// caller's time ended first, the error is the context's, whatever was sent. An HTTP client
// of the caller may have sent anything unless it says that it looked for a connection.
func (c *Client) tellUnsent(ctx context.Context, n *server, call func(context.Context, *server) error) error {
	ctx, unsent := c.watchConnection(ctx)
	err := call(ctx, n)
	if err != nil && unsent() {
		return &unsentError{err}
	}
	return err
}

// watchConnection returns the context for a call, and a function that reports whether the
// call had no connection.
func (c *Client) watchConnection(ctx context.Context) (_ context.Context, unsent func() bool) {
	var looked, got atomic.Bool
	looked.Store(c.ownHTTP)
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { looked.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { got.Store(true) },
	}), func() bool { return looked.Load() && !got.Load() }
}
