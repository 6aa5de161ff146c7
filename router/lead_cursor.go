package router

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// advance proposes to move the cursor to the position that the queue has scanned, and to store the matched events as
// pending. Operations that are enqueued after it may settle these events.
//
// The rows exist once noteAdvanced arrives. If an advance is rejected, the later advances have no effect either, and
// all are proposed again.
func (d *dispatcher) advance(q *queue) {
	to := q.position(d.live)
	if n := len(q.fresh); n > 0 {
		// The queue's position does not yet include the event that is being processed, which may need a skip now.
		to = max(to, q.fresh[n-1].position)
	}
	if to <= q.proposed {
		return
	}
	body := q.encodeFresh(to)
	q.fresh = nil
	q.proposed = to
	chain := q.chain
	d.node.Enqueue(ops.Advance, body, func(err *event.Error) {
		d.inbox.add(outcome{failed: err != nil, then: func() { d.advanceEnded(q, chain, to) }})
	})
}

// encodeFresh encodes the advance for the matched events that have not been proposed yet.
func (q *queue) encodeFresh(to event.Position) []byte {
	list := make([]event.Position, len(q.fresh))
	var keys []uint64
	for i, it := range q.fresh {
		list[i] = it.position
		if q.Config.OrderingKey != "" {
			keys = append(keys, it.key)
		}
	}
	return encodeAdvance(q.Generation, q.proposed, to, list, keys)
}

// advanceEnded checks whether an advance took effect, after its notes have arrived.
//
// If an advance is refused, all advances behind it fail too. The first failure that arrives here
// proposes all of them again. The other failures belong to the old proposals and are ignored:
// otherwise each would start the whole chain again, for ever under load.
func (d *dispatcher) advanceEnded(q *queue, chain uint64, to event.Position) {
	if chain == q.chain && to > q.committed {
		d.rewind(q)
	}
}

// advanced notes that the cursor has been moved.
func (d *dispatcher) advanced(q *queue, to event.Position) {
	if to <= q.committed {
		return
	}
	q.committed = to
	if q.proposed < to {
		d.rewind(q) // An advance that was considered lost has been applied after all.
	}
	for len(q.uncovered) > 0 && q.uncovered[0].position <= to {
		it := q.uncovered[0]
		q.uncovered = q.uncovered[1:]
		if q.open[it.position] == it && it.state == stateUncovered {
			d.ready(q, it)
		}
	}
}

// rewind proposes the events beyond the committed cursor anew.
func (d *dispatcher) rewind(q *queue) {
	if d.byGeneration[q.Generation] != q {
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
	slices.SortFunc(q.fresh, func(a, b *item) int {
		if a.position < b.position {
			return -1
		}
		return 1
	})
	if len(q.fresh) > 0 {
		d.advance(q)
	}
}

// checkpoint commits how far the queues have scanned, if no advance has done so. A new leader then need not scan
// again, and retention can proceed. The work is spread over the ticks of one checkpoint interval, because ten
// thousand cursors in one entry would delay deliveries.
func (d *dispatcher) checkpoint() {
	n := min(len(d.unwritten), max(maxMoves, len(d.queues)/int(checkpointTick/leaseTick)+1))
	some := d.unwritten[:n]
	d.unwritten = d.unwritten[n:]
	var moves []move
	for _, q := range some {
		if d.byGeneration[q.Generation] != q {
			continue
		}
		to := max(q.position(d.live), q.proposed)
		switch {
		case len(q.fresh) > 0:
			d.advance(q)
		case to > q.proposed, q.committed > q.pinned:
			moves = append(moves, move{q.Generation, q.proposed, to})
			q.proposed, q.pinned = max(q.proposed, to), to
		}
		if len(moves) == maxMoves {
			d.moveCursors(moves)
			moves = nil
		}
	}
	if len(moves) > 0 {
		d.moveCursors(moves)
	}
}

// maxMoves is the most cursors that one operation moves. It is also the smallest batch of queues that a tick checks.
const maxMoves = 200

func (d *dispatcher) moveCursors(moves []move) {
	chains := make([]uint64, len(moves))
	for i, m := range moves {
		chains[i] = d.byGeneration[m.generation].chain
	}
	d.node.Enqueue(ops.Checkpoint, encodeCheckpoint(moves), func(err *event.Error) {
		d.inbox.add(outcome{failed: err != nil, then: func() {
			for i, m := range moves {
				if q := d.byGeneration[m.generation]; q != nil {
					d.advanceEnded(q, chains[i], m.to)
				}
			}
		}})
	})
}
