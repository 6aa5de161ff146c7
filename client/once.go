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

// once is the retry policy for a call that must not take effect twice. It retries like Client.ask, but only if the
// last attempt certainly had no effect. Otherwise the error is outcome_unknown.
func (c *Client) once(ctx context.Context, call func(context.Context, *server) error) error {
	defer c.wrote(nil)
	var unknown error
	err := c.ask(ctx, func(ctx context.Context, n *server) error {
		err := c.markUnsent(ctx, n, call)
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

// deleteOnce deletes an object by name. It never repeats an attempt that may have taken effect, because that could
// delete a new object with the same name. If the response is lost, it looks the object up with the find callback, and
// reports success if the object no longer exists.
func (c *Client) deleteOnce(ctx context.Context, call func(context.Context, *server) error, find func(context.Context) error) error {
	err := c.once(ctx, call)
	if event.CodeOf(err) == event.CodeOutcomeUnknown && event.CodeOf(find(ctx)) == event.CodeNotFound {
		return nil
	}
	return err
}

// repeat is the retry policy for an idempotent write. It retries like Client.ask, even if an attempt's outcome is
// unknown. If it gives up after such an attempt, the error is outcome_unknown.
func (c *Client) repeat(ctx context.Context, call func(context.Context, *server) error) error {
	return c.repeatAt(ctx, c.servers.any, brief, call)
}

// repeatAt retries an idempotent write like Client.repeat. A callback (next) chooses the server for each attempt.
func (c *Client) repeatAt(ctx context.Context, next func() *server, length callLength, call func(context.Context, *server) error) error {
	defer c.wrote(nil)
	unknown := false
	err := c.retry(ctx, next, length, func(ctx context.Context, n *server) error {
		err := c.markUnsent(ctx, n, call)
		if err == nil {
			return nil
		}
		if oversized(err) { // the response to a retry would be too large as well
			return outcomeUnknown("it may have taken effect: "+fromRPC(err).Error(), nil)
		}
		// Do not retry if the server withheld an oversized response.
		if e := fromRPC(err); e.Code == event.CodeOutcomeUnknown && e.Size > e.Max {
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
		last := fromRPC(err) // the client gave up before the context ended
		if g, ok := errors.AsType[*gaveUp](err); ok {
			last = g.last
		}
		return &gaveUp{error: event.Errorf(event.CodeOutcomeUnknown, "it may have taken effect: %v", err), last: last}
	}
	return err
}

// mayHaveHappened reports whether a call that failed with err may still have taken effect. That is true if the server
// says so, or if the response was lost.
func mayHaveHappened(err error) bool {
	if err == nil {
		return false
	}
	switch fromRPC(err).Code {
	case event.CodeOutcomeUnknown, event.CodeDeadlineExceeded:
		return true
	case event.CodeUnauthenticated, event.CodeDenied, event.CodeInternal:
		return false // a proxy returns these errors before it forwards a call
	}
	return !answered(err) && !neverSent(err)
}

// tookEffect returns the error for a change that succeeded, but whose result could not be read because of err.
func tookEffect(err error) error {
	if err == nil {
		return nil
	}
	return outcomeUnknown("the change took effect, but its result could not be read; do not repeat it", err)
}

// neverSent reports whether the call failed before it was sent, because it could not be encoded or had no connection.
func neverSent(err error) bool {
	var unsent *unsentError
	var dial *net.OpError
	return errors.Is(err, wire.ErrUnencodable) || errors.As(err, &unsent) || errors.As(err, &dial) && dial.Op == "dial" || refusalOfTLS(err) != nil
}

// unsentError wraps the error of a call that failed before it had a connection.
type unsentError struct{ error }

func (e *unsentError) Unwrap() error { return e.error }

// markUnsent makes a call, and wraps its error in *unsentError if the call never got a connection. The error alone
// cannot show that, because a context's error is the same whether or not the call was sent.
//
// With a custom HTTP client, the call counts as unsent only if httptrace reported an attempt to get a connection.
func (c *Client) markUnsent(ctx context.Context, n *server, call func(context.Context, *server) error) error {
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
