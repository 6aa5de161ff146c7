package nodes

import (
	"context"

	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
)

// Ask tries one server after another until the call succeeds, the error is permanent, or ctx ends. Use it only for
// calls without side effects.
func (c *Cluster) Ask(ctx context.Context, call func(context.Context, *Server) error) error {
	return c.AskFrom(ctx, c.Servers.Any, call)
}

// AskLeader retries a read-only call like Cluster.Ask, but prefers the leader, which sees changes before the followers
// do. If the leader is unknown, it uses any server.
func (c *Cluster) AskLeader(ctx context.Context, call func(context.Context, *Server) error) error {
	return c.AskFrom(ctx, c.Servers.TowardsLeader, call)
}

// AskFrom is like Ask, but next chooses the server for each attempt.
func (c *Cluster) AskFrom(ctx context.Context, next func() *Server, call func(context.Context, *Server) error) error {
	return c.retry(ctx, next, Brief, call)
}

// Await retries a read-only call that may wait indefinitely, such as for the end of a run. A callback (next) chooses
// the server for each attempt.
func (c *Cluster) Await(ctx context.Context, next func() *Server, call func(context.Context, *Server) error) error {
	defer c.Wrote(nil) // the program expects to read the results of the work that it has waited for
	return c.retry(ctx, next, Lasting, call)
}

func (c *Cluster) retry(ctx context.Context, next func() *Server, length CallLength, call func(context.Context, *Server) error) error {
	if err := c.CheckVersion(ctx); err != nil {
		return err
	}
	return c.RetryAtAnyVersion(ctx, next, length, call)
}

// RetryAtAnyVersion is the loop of all retry policies. It does not check the node's version.
func (c *Cluster) RetryAtAnyVersion(ctx context.Context, next func() *Server, length CallLength, call func(context.Context, *Server) error) error {
	pause := c.NewBackoff(MaxReadWait)
	ctx, end := c.Until(ctx)
	defer end()
	var tried Tries
	for {
		if c.Life.Err() != nil {
			return rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "not sent"), rpcerr.ErrClosed)
		}
		c.LearnMembers()
		n := next()
		e, said := c.Verify(ctx, n), false
		if e == nil {
			err := pause.try(ctx, n, length, call)
			if err == nil {
				return nil
			}
			e, said = rpcerr.From(err), rpcerr.Answered(err)
		}
		tried.Failed(ctx, Failure{n, e, said})
		if ctx.Err() != nil {
			return tried.ended(ctx)
		}
		if !rpcerr.Retryable(e.Code) {
			return e
		}
		c.Failed(n, e, said)
		if !pause.Pause(ctx, e) {
			if ctx.Err() != nil {
				return tried.ended(ctx)
			}
			return tried.Last
		}
	}
}
