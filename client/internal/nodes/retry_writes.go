package nodes

import (
	"context"
	"errors"
	"net/http/httptrace"
	"sync/atomic"

	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
)

// Once is the retry policy for a call that must not take effect twice. It retries like Cluster.Ask, but only if the
// last attempt certainly had no effect. Otherwise the error is outcome_unknown.
func (c *Cluster) Once(ctx context.Context, call func(context.Context, *Server) error) error {
	defer c.Wrote(nil)
	var unknown error
	err := c.Ask(ctx, func(ctx context.Context, n *Server) error {
		err := c.markUnsent(ctx, n, call)
		if rpcerr.MayHaveHappened(err) {
			unknown = rpcerr.OutcomeUnknown("it may have taken effect: "+rpcerr.From(err).Error(), context.Cause(ctx))
			return unknown
		}
		return err
	})
	if unknown != nil {
		return unknown
	}
	return err
}

// DeleteOnce deletes an object by name. It never repeats an attempt that may have taken effect, because that could
// delete a new object with the same name. If the response is lost, it looks the object up with the find callback, and
// reports success if the object no longer exists.
func (c *Cluster) DeleteOnce(ctx context.Context, call func(context.Context, *Server) error, find func(context.Context) error) error {
	err := c.Once(ctx, call)
	if event.CodeOf(err) == event.CodeOutcomeUnknown && event.CodeOf(find(ctx)) == event.CodeNotFound {
		return nil
	}
	return err
}

// Repeat is the retry policy for an idempotent write. It retries like Cluster.Ask, even if an attempt's outcome is
// unknown. If it gives up after such an attempt, the error is outcome_unknown.
func (c *Cluster) Repeat(ctx context.Context, call func(context.Context, *Server) error) error {
	return c.RepeatAt(ctx, c.Servers.Any, Brief, call)
}

// RepeatAt retries an idempotent write like Cluster.Repeat. A callback (next) chooses the server for each attempt.
func (c *Cluster) RepeatAt(ctx context.Context, next func() *Server, length CallLength, call func(context.Context, *Server) error) error {
	defer c.Wrote(nil)
	unknown := false
	err := c.retry(ctx, next, length, func(ctx context.Context, n *Server) error {
		err := c.markUnsent(ctx, n, call)
		if err == nil {
			return nil
		}
		if transport.Oversized(err) { // the response to a retry would be too large as well
			return rpcerr.OutcomeUnknown("it may have taken effect: "+rpcerr.From(err).Error(), nil)
		}
		// Do not retry if the server withheld an oversized response.
		if e := rpcerr.From(err); e.Code == event.CodeOutcomeUnknown && e.Size > e.Max {
			return e
		}
		if rpcerr.MayHaveHappened(err) {
			unknown = true
			if e := rpcerr.From(err); !rpcerr.Retryable(e.Code) {
				return event.Errorf(event.CodeUnavailable, "%s", e.Message)
			}
		}
		return err
	})
	if err != nil && unknown && rpcerr.Retryable(rpcerr.From(err).Code) {
		last := rpcerr.From(err) // the client gave up before the context ended
		if g, ok := errors.AsType[*gaveUp](err); ok {
			last = g.last
		}
		return &gaveUp{error: event.Errorf(event.CodeOutcomeUnknown, "it may have taken effect: %v", err), last: last}
	}
	return err
}

// markUnsent makes a call, and marks its error as unsent if the call never got a connection. The error alone
// cannot show that, because a context's error is the same whether or not the call was sent.
//
// With a custom HTTP client, the call counts as unsent only if httptrace reported an attempt to get a connection.
func (c *Cluster) markUnsent(ctx context.Context, n *Server, call func(context.Context, *Server) error) error {
	ctx, unsent := c.WatchConnection(ctx)
	err := call(ctx, n)
	if err != nil && unsent() {
		return transport.AsUnsent(err)
	}
	return err
}

// WatchConnection returns the context for a call, and a function that reports whether the
// call had no connection.
func (c *Cluster) WatchConnection(ctx context.Context) (_ context.Context, unsent func() bool) {
	var looked, got atomic.Bool
	looked.Store(c.OwnHTTP)
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { looked.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { got.Store(true) },
	}), func() bool { return looked.Load() && !got.Load() }
}
