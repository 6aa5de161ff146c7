package nodes

import (
	"sync"
	"time"

	"github.com/edri-io/edri/event"
)

// laggingPause is how long reads do not wait again for writes that a node has failed to apply in time. Without it,
// each page of a list would take a second while the cluster has no quorum.
const laggingPause = 5 * time.Second

// ownWrites numbers a client's writes, so that its reads can wait for them.
//
// A commit's result has a position. A node that has this position has the commit's events and keys. Other writes
// report no position, and other changes do not advance it. Only a linearizable read proves that a node has those.
type ownWrites struct {
	mu       sync.Mutex
	last     uint64         // the number of the last write; the first has 1
	unplaced uint64         // the number of the last write without a position
	position event.Position // the highest position of a commit in epoch
	epoch    event.Epoch
	leader   appliedWrites // for reads that every node passes on to the leader
}

// appliedWrites says which of a client's writes a node has applied. It is guarded by ownWrites.mu.
type appliedWrites struct {
	through  uint64 // the node has all writes up to this number
	caughtUp bool   // it has answered a linearizable read, so it has all writes from before the client began
	// A read gave up at the time missedAt, while it waited for the writes up to the number missed.
	missed   uint64
	missedAt time.Time
}

// Wrote records a write whose position is unknown, even a failed one: a program that gets a conflict reads next.
// via is the server on whose stream the result came, or nil.
func (c *Cluster) Wrote(via *Server) { c.WroteAt(via, event.Epoch{}, 0) }

// WroteAt is like wrote, for a commit with a position. Call both before the program learns of the result.
func (c *Cluster) WroteAt(via *Server, epoch event.Epoch, position event.Position) {
	// The leader applies a write before it answers. Any other URL may belong to a proxy.
	applied := via != nil && c.Servers.isLeader(via)
	w := &c.writes
	w.mu.Lock()
	defer w.mu.Unlock()
	if applied && via.applied.through == w.last {
		via.applied.through++
	}
	w.last++
	switch {
	case position == 0:
		w.unplaced = w.last
	case epoch != w.epoch || position > w.position:
		w.epoch, w.position = epoch, position
	}
}

// needed returns the freshness with which a read at a node sees the writes so far, and the number of the last write.
// epoch is the node's. With prior, the read must also see the writes from before the client began.
func (w *ownWrites) needed(node *appliedWrites, epoch event.Epoch, source ReadSource, prior bool) (Freshness, uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var f Freshness
	switch {
	case node.missed == w.last && time.Since(node.missedAt) < laggingPause:
	case prior && !node.caughtUp:
		f.Linearizable = true
	case node.through == w.last:
	case source != FromJournal || node.through < w.unplaced:
		f.Linearizable = true
	case epoch == w.epoch: // a restored cluster may never reach the position
		f.Min = w.position
	}
	return f, w.last
}

// confirm records that a node has answered a linearizable read that began after the write with this number.
func (w *ownWrites) confirm(node *appliedWrites, number uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	node.through, node.caughtUp = max(node.through, number), true
}

// giveUp records that a node has not applied the writes up to this number in time.
func (w *ownWrites) giveUp(node *appliedWrites, number uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	node.missed, node.missedAt = number, time.Now()
}
