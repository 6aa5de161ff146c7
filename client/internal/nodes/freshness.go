package nodes

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/priorwrites"
	"github.com/edri-io/edri/internal/base/timing"
)

const (
	// maxOwnWritesWait is how long a stale read waits for a node to apply the client's own writes.
	maxOwnWritesWait = time.Second
	// ownWritesPoll is the pause between its attempts while the node knows no leader.
	ownWritesPoll = 100 * time.Millisecond
)

// Freshness is the condition for which a node waits before it answers a read.
type Freshness struct {
	Linearizable bool
	Min          event.Position
}

// Wire returns the consistency for a request.
func (f Freshness) Wire() edriv1.Consistency {
	if f.Linearizable {
		return edriv1.Consistency_CONSISTENCY_LINEARIZABLE
	}
	return edriv1.Consistency_CONSISTENCY_STALE
}

// ReadSource says which data answers a read.
type ReadSource int

const (
	FromJournal ReadSource = iota // events, streams and keys: a commit that changes them advances the position
	FromNode                      // the other state of the node that is asked
	FromLeader                    // the leader's state, whichever node is asked
)

// ReadCall sends a read, and returns when its first response has come.
type ReadCall func(context.Context, Freshness) error

// ReadOwnWrites reads at node n with at least the required freshness, and waits briefly for the client's own writes.
// If the program gave no options, ctx may ask for earlier writes too; see package priorwrites.
func (c *Cluster) ReadOwnWrites(ctx context.Context, n *Server, source ReadSource, required Freshness, noOptions bool, read ReadCall) error {
	node := &n.applied
	if source == FromLeader {
		node = &c.writes.leader
	}
	preferred, number := c.writes.needed(node, n.LastEpoch(), source, noOptions && priorwrites.Assumed(ctx))
	preferred.Min = max(preferred.Min, required.Min)
	if preferred == required {
		return read(ctx, required)
	}
	fresh, err := readWithin(ctx, c.ownWritesWait(ctx), preferred, required, read)
	switch {
	case err != nil && rpcerr.From(err).Code != event.CodeNotFound: // says nothing about the node's state
	case !fresh:
		c.writes.giveUp(node, number)
	case preferred.Linearizable:
		c.writes.confirm(node, number)
	}
	return err
}

// ownWritesWait leaves half of the caller's time for the read itself.
func (c *Cluster) ownWritesWait(ctx context.Context) time.Duration {
	wait := maxOwnWritesWait
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/2)
	}
	if c.giveUpAfter > 0 {
		wait = min(wait, c.giveUpAfter/2)
	}
	return wait
}

// readWithin reads with the preferred freshness if the node reaches it in time, and else with the required one.
func readWithin(ctx context.Context, wait time.Duration, preferred, required Freshness, read ReadCall) (fresh bool, err error) {
	waiting, cancel := context.WithCancel(ctx) // a deadline would also end the later responses of a stream
	timer := time.AfterFunc(wait, cancel)
	defer timer.Stop()
	for {
		err := read(waiting, preferred)
		if !(rpcerr.IsTemporary(err) && rpcerr.Answered(err)) && timer.Stop() {
			return true, err
		}
		// A node that cannot serve any read is not worth the wait.
		err = read(ctx, required)
		if rpcerr.IsTemporary(err) || timing.Sleep(waiting, ownWritesPoll) != nil {
			return false, err
		}
	}
}
