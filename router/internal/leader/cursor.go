package leader

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/routerop"
)

// The type cursors commits how far each subscription has scanned the journal.
type cursors struct {
	node  Node
	inbox *inbox.Inbox
	subs  *subscriptions

	// These subscriptions have cursors that are not committed yet. Each tick commits some of the cursors.
	unwritten []*queue
}

// advance proposes to move the subscription's cursor as far as the leader has scanned, and to store the matched events
// as pending. Operations that are enqueued afterwards may acknowledge these events.
//
// The events are stored once the state machine sends note.Advanced. If one such proposal is rejected, the later
// proposals have no effect either, and the leader repeats them all.
func (c *cursors) advance(q *queue) {
	to := q.position(c.subs.live)
	if n := len(q.fresh); n > 0 {
		// q.position does not yet include the event that the leader is processing. Include it, because the leader may
		// be about to skip it.
		to = max(to, q.fresh[n-1].position)
	}
	if to <= q.proposed {
		return
	}
	body := q.encodeFresh(to)
	q.fresh = nil
	q.proposed = to
	chain := q.chain
	c.node.Enqueue(ops.Advance, body, func(err *event.Error) {
		c.inbox.Add(inbox.Outcome{Failed: err != nil, Then: func() { c.advanceEnded(q, chain, to) }})
	})
}

// encodeFresh encodes the operation that moves the cursor and stores the newly matched events as pending.
func (q *queue) encodeFresh(to event.Position) []byte {
	list := make([]event.Position, len(q.fresh))
	var keys []uint64
	for i, it := range q.fresh {
		list[i] = it.position
		if q.Config.OrderingKey != "" {
			keys = append(keys, it.key)
		}
	}
	return routerop.EncodeAdvance(q.Generation, q.proposed, to, list, keys)
}

// advanceEnded checks whether a proposed move of the cursor took effect. It runs after the dispatcher has processed the
// state machine's notifications about that move.
//
// If one move is refused, all moves behind it fail too. Only the first failure makes the leader propose the moves
// again. If every failure did so, the proposals would multiply, and under load they would never end.
func (c *cursors) advanceEnded(q *queue, chain uint64, to event.Position) {
	if chain == q.chain && to > q.committed {
		c.rewind(q)
	}
}

// advanced updates the leader's memory after a move of the subscription's cursor was committed.
func (c *cursors) advanced(q *queue, to event.Position) {
	if to <= q.committed {
		return
	}
	q.committed = to
	if q.proposed < to {
		c.rewind(q) // The leader thought that this move of the cursor had failed, but it was applied.
	}
	for len(q.uncovered) > 0 && q.uncovered[0].position <= to {
		it := q.uncovered[0]
		q.uncovered = q.uncovered[1:]
		if q.open[it.position] == it && it.state == stateUncovered {
			c.subs.ready(q, it)
		}
	}
}

// rewind starts again from the committed cursor. It proposes once more to store all later matched events as pending.
func (c *cursors) rewind(q *queue) {
	if c.subs.byGeneration[q.Generation] != q {
		return
	}
	q.chain++
	q.proposed = q.committed
	q.fresh = q.fresh[:0:0]
	for p, it := range q.open {
		if p > q.committed {
			q.fresh = append(q.fresh, it)
		}
	}
	slices.SortFunc(q.fresh, func(a, b *openEvent) int {
		if a.position < b.position {
			return -1
		}
		return 1
	})
	if len(q.fresh) > 0 {
		c.advance(q)
	}
}

// checkpoint commits how far each subscription has scanned the journal, unless that is already proposed. A new leader
// then need not scan again, and retention can proceed. Each call handles only some subscriptions, so that the work is
// spread over one checkpointTick. Ten thousand cursors in one Raft entry would delay deliveries.
func (c *cursors) checkpoint() {
	n := min(len(c.unwritten), max(maxMoves, len(c.subs.queues)/int(checkpointTick/leaseTick)+1))
	some := c.unwritten[:n]
	c.unwritten = c.unwritten[n:]
	var moves []routerop.Move
	for _, q := range some {
		if c.subs.byGeneration[q.Generation] != q {
			continue
		}
		to := max(q.position(c.subs.live), q.proposed)
		switch {
		case len(q.fresh) > 0:
			c.advance(q)
		case to > q.proposed, q.committed > q.pinned:
			moves = append(moves, routerop.Move{Generation: q.Generation, From: q.proposed, To: to})
			q.proposed, q.pinned = max(q.proposed, to), to
		}
		if len(moves) == maxMoves {
			c.moveCursors(moves)
			moves = nil
		}
	}
	if len(moves) > 0 {
		c.moveCursors(moves)
	}
}

// maxMoves is the maximum number of cursors that one operation moves. It is also the minimum batch size in which
// cursors.checkpoint goes through the waiting subscriptions.
const maxMoves = 200

func (c *cursors) moveCursors(moves []routerop.Move) {
	chains := make([]uint64, len(moves))
	for i, m := range moves {
		chains[i] = c.subs.byGeneration[m.Generation].chain
	}
	c.node.Enqueue(ops.Checkpoint, routerop.EncodeCheckpoint(moves), func(err *event.Error) {
		c.inbox.Add(inbox.Outcome{Failed: err != nil, Then: func() {
			for i, m := range moves {
				if q := c.subs.byGeneration[m.Generation]; q != nil {
					c.advanceEnded(q, chains[i], m.To)
				}
			}
		}})
	})
}
