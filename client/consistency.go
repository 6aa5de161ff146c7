package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/priorwrites"
	"github.com/edri-io/edri/internal/base/timing"
)

// Consistency says how fresh the result of a read must be.
type Consistency int

const (
	// Stale is the zero value, and so stands for the default. With the defaults of 0.7, it means Linearizable, except
	// in a tail. Otherwise it allows a stale read; see AllowStale.
	Stale Consistency = iota
	// Linearizable sees every write that was acknowledged to any client before the read began. It needs a quorum.
	Linearizable
	// AllowStale reads one node's state, which may lack the latest writes of other clients. The read waits up to a
	// second for this client's own writes, and then returns what the node has. With a MinPosition, it waits for that
	// position instead.
	AllowStale
)

const (
	// maxOwnWritesWait is how long a stale read waits for a node to apply the client's own writes.
	maxOwnWritesWait = time.Second
	// ownWritesPoll is the pause between its attempts while the node knows no leader.
	ownWritesPoll = 100 * time.Millisecond
)

func (c Consistency) wire() edriv1.Consistency {
	return freshness{linearizable: c == Linearizable}.wire()
}

// freshness is the condition for which a node waits before it answers a read.
type freshness struct {
	linearizable bool
	min          event.Position
}

func (f freshness) wire() edriv1.Consistency {
	if f.linearizable {
		return edriv1.Consistency_CONSISTENCY_LINEARIZABLE
	}
	return edriv1.Consistency_CONSISTENCY_STALE
}

// readSource says which data answers a read.
type readSource int

const (
	fromJournal readSource = iota // events, streams and keys: a commit that changes them advances the position
	fromNode                      // the other state of the node that is asked
	fromLeader                    // the leader's state, whichever node is asked
)

// askJournal returns the retry policy for a read of events, streams or keys. Before each attempt, it sets the
// request's fields consistency and minPosition.
func (c *Client) askJournal(o ReadOptions, consistency *edriv1.Consistency, minPosition *uint64) retryPolicy {
	return c.askWith(fromJournal, o, func(f freshness) { *consistency, *minPosition = f.wire(), uint64(f.min) })
}

// askState is like askJournal, for any other read.
func (c *Client) askState(source readSource, wanted Consistency, consistency *edriv1.Consistency) retryPolicy {
	return c.askWith(source, ReadOptions{Consistency: wanted}, func(f freshness) { *consistency = f.wire() })
}

func (c *Client) askWith(source readSource, o ReadOptions, set func(freshness)) retryPolicy {
	return func(ctx context.Context, call func(context.Context, *server) error) error {
		return c.ask(ctx, func(ctx context.Context, n *server) error {
			return c.readAt(ctx, n, source, o, func(ctx context.Context, f freshness) error {
				set(f)
				return call(ctx, n)
			})
		})
	}
}

// askCaughtUp is the retry policy for a read whose request has no field for the consistency.
func (c *Client) askCaughtUp(ctx context.Context, call func(context.Context, *server) error) error {
	return c.ask(ctx, func(ctx context.Context, n *server) error {
		if err := c.catchUp(ctx, n, fromNode, Stale); err != nil {
			return err
		}
		return call(ctx, n)
	})
}

// catchUp waits until node n is fresh enough for a read. It lists no streams, which needs no permission.
func (c *Client) catchUp(ctx context.Context, n *server, source readSource, wanted Consistency) error {
	return c.readAt(ctx, n, source, ReadOptions{Consistency: wanted}, func(ctx context.Context, f freshness) error {
		if f == (freshness{}) {
			return nil
		}
		request := &edriv1.ListStreamsRequest{Prefix: "edri/none", Limit: 1, Consistency: f.wire(), MinPosition: uint64(f.min)}
		_, err := eventsListStreams.call(ctx, n, request)
		return err
	})
}

// readCall sends a read, and returns when its first response has come.
type readCall func(context.Context, freshness) error

// readAt reads at node n, as fresh as the options, the defaults and the client's own writes require. It may call read
// several times, and the last call counts. That call's context lasts until ctx ends, which the caller must ensure.
func (c *Client) readAt(ctx context.Context, n *server, source readSource, o ReadOptions, read readCall) error {
	required := freshness{
		linearizable: o.Consistency == Linearizable || o.Consistency == Stale && c.defaults(ctx) >= defaults.V07,
		min:          o.MinPosition,
	}
	if required.linearizable || o.Consistency == AllowStale && o.MinPosition > 0 {
		return read(ctx, required)
	}
	node := &n.applied
	if source == fromLeader {
		node = &c.writes.leader
	}
	preferred, number := c.writes.needed(node, c.epochs.of(n), source, o == ReadOptions{} && priorwrites.Assumed(ctx))
	preferred.min = max(preferred.min, required.min)
	if preferred == required {
		return read(ctx, required)
	}
	fresh, err := readWithin(ctx, c.ownWritesWait(ctx), preferred, required, read)
	switch {
	case err != nil && fromRPC(err).Code != event.CodeNotFound: // says nothing about the node's state
	case !fresh:
		c.writes.giveUp(node, number)
	case preferred.linearizable:
		c.writes.confirm(node, number)
	}
	return err
}

// ownWritesWait leaves half of the caller's time for the read itself.
func (c *Client) ownWritesWait(ctx context.Context) time.Duration {
	wait := maxOwnWritesWait
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/2)
	}
	if c.cfg.GiveUpAfter > 0 {
		wait = min(wait, c.cfg.GiveUpAfter/2)
	}
	return wait
}

// readWithin reads with the preferred freshness if the node reaches it in time, and else with the required one.
func readWithin(ctx context.Context, wait time.Duration, preferred, required freshness, read readCall) (fresh bool, err error) {
	waiting, cancel := context.WithCancel(ctx) // a deadline would also end the later responses of a stream
	timer := time.AfterFunc(wait, cancel)
	defer timer.Stop()
	for {
		err := read(waiting, preferred)
		if !(isTemporary(err) && answered(err)) && timer.Stop() {
			return true, err
		}
		// A node that cannot serve any read is not worth the wait.
		err = read(ctx, required)
		if isTemporary(err) || timing.Sleep(waiting, ownWritesPoll) != nil {
			return false, err
		}
	}
}

func isTemporary(err error) bool { return err != nil && retryable(fromRPC(err).Code) }
