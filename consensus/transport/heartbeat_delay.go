package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// The type beats reduces the number of heartbeats by delaying them. Raft sends each follower a heartbeat every 35 to 70
// ms, and these wakeups are most of an idle leader's work. beats sends one heartbeat per interval instead, to all
// followers at the same time.
//
// A heartbeat is not delayed if the previous heartbeat failed, or if a linearizable read has since asked for proof of
// the leadership.
type beats struct {
	interval time.Duration // 0 disables the delay
	rounds   *Rounds
	stop     <-chan struct{}

	mu   sync.Mutex
	last map[raft.ServerID]beat
	next chan struct{} // closed when a heartbeat is sent; nil if no heartbeat is waiting
}

// beat is a heartbeat that was sent.
type beat struct {
	at    time.Time
	round uint64
}

// hold waits until the follower's next heartbeat is due.
func (b *beats) hold(id raft.ServerID) {
	if b.interval == 0 {
		return
	}
	round, begun := b.rounds.watch()
	b.mu.Lock()
	last := b.last[id]
	wait := time.Until(last.at.Add(b.interval))
	if wait <= 0 || last.round != round {
		b.mu.Unlock()
		return
	}
	if b.next == nil {
		b.next = make(chan struct{})
	}
	next := b.next
	b.mu.Unlock()
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-next:
	case <-begun:
	case <-b.stop:
	}
}

// sending records that a heartbeat is being sent to one follower, and releases the waiting heartbeats to the other
// followers.
func (b *beats) sending(id raft.ServerID, round uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.last == nil {
		b.last = map[raft.ServerID]beat{}
	}
	b.last[id] = beat{time.Now(), round}
	if b.next != nil {
		close(b.next)
		b.next = nil
	}
}

// failed records that a follower did not answer its last heartbeat, so that the next heartbeat is not delayed.
func (b *beats) failed(id raft.ServerID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.last, id)
}
