package client

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/internal/base/priorwrites"
)

// Consistency says how fresh the result of a read must be.
type Consistency int

const (
	// Stale is the zero value, and so stands for the default. Despite its name, it means Linearizable, except in a
	// tail. For a stale read, use AllowStale.
	Stale Consistency = iota
	// Linearizable sees every write that was acknowledged to any client before the read began. It needs a quorum.
	Linearizable
	// AllowStale reads one node's state, which may lack the latest writes of other clients. The read waits up to a
	// second for this client's own writes, and then returns what the node has. With a MinPosition, it waits for that
	// position instead.
	AllowStale
)

func (c Consistency) wire() edriv1.Consistency {
	return nodes.Freshness{Linearizable: c == Linearizable}.Wire()
}

// askJournal returns the retry policy for a read of events, streams or keys. Before each attempt, it sets the
// request's fields consistency and minPosition.
func (c *Client) askJournal(o ReadOptions, consistency *edriv1.Consistency, minPosition *uint64) nodes.RetryPolicy {
	return c.askWith(nodes.FromJournal, o, func(f nodes.Freshness) { *consistency, *minPosition = f.Wire(), uint64(f.Min) })
}

// askState is like askJournal, for any other read.
func (c *Client) askState(source nodes.ReadSource, wanted Consistency, consistency *edriv1.Consistency) nodes.RetryPolicy {
	return c.askWith(source, ReadOptions{Consistency: wanted}, func(f nodes.Freshness) { *consistency = f.Wire() })
}

func (c *Client) askWith(source nodes.ReadSource, o ReadOptions, set func(nodes.Freshness)) nodes.RetryPolicy {
	return func(ctx context.Context, call func(context.Context, *nodes.Server) error) error {
		return c.cluster.Ask(ctx, func(ctx context.Context, n *nodes.Server) error {
			return c.readAt(ctx, n, source, o, func(ctx context.Context, f nodes.Freshness) error {
				set(f)
				return call(ctx, n)
			})
		})
	}
}

// askCaughtUp is the retry policy for a read whose request has no field for the consistency.
func (c *Client) askCaughtUp(ctx context.Context, call func(context.Context, *nodes.Server) error) error {
	return c.cluster.Ask(ctx, func(ctx context.Context, n *nodes.Server) error {
		if err := c.catchUp(ctx, n, nodes.FromNode, Stale); err != nil {
			return err
		}
		return call(ctx, n)
	})
}

// catchUp waits until node n is fresh enough for a read. It lists no streams, which needs no permission.
func (c *Client) catchUp(ctx context.Context, n *nodes.Server, source nodes.ReadSource, wanted Consistency) error {
	return c.readAt(ctx, n, source, ReadOptions{Consistency: wanted}, func(ctx context.Context, f nodes.Freshness) error {
		if f == (nodes.Freshness{}) {
			return nil
		}
		request := &edriv1.ListStreamsRequest{Prefix: "edri/none", Limit: 1, Consistency: f.Wire(), MinPosition: uint64(f.Min)}
		_, err := eventsListStreams.Call(ctx, n, request)
		return err
	})
}

// readAt reads at node n, as fresh as the options and the client's own writes require. It may call read
// several times, and the last call counts. That call's context lasts until ctx ends, which the caller must ensure.
func (c *Client) readAt(ctx context.Context, n *nodes.Server, source nodes.ReadSource, o ReadOptions, read nodes.ReadCall) error {
	required := nodes.Freshness{
		Linearizable: o.Consistency == Linearizable || o.Consistency == Stale && !priorwrites.Assumed(ctx),
		Min:          o.MinPosition,
	}
	if required.Linearizable || o.Consistency == AllowStale && o.MinPosition > 0 {
		return read(ctx, required)
	}
	return c.cluster.ReadOwnWrites(ctx, n, source, required, o == ReadOptions{}, read)
}
