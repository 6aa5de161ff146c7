package transport

import (
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// After each failed call with entries or a snapshot, raft 1.7.3 doubles its pause before the next call, up to 10 s.
// Nothing interrupts that pause, so a follower that comes back would wait for up to 10 s for its entries.
//
// The transport therefore reports such a failure to Raft only when the follower answers a heartbeat again. An outage of
// any length then counts as one failure, after which Raft pauses for 10 ms. If only the entries fail to arrive, each
// failure is reported at the next heartbeat, and Raft's pauses grow as usual.
//
// Only the goroutine that replicates to the unreachable follower waits. Heartbeats, votes and leadership transfers use
// other calls. The wait also ends if Raft wants that goroutine to stop: this node shuts down or loses its leadership, or
// the follower is removed.

// ErrUnreachable marks the error of a call to a follower that did not answer heartbeats either.
var ErrUnreachable = errors.New("the follower was unreachable")

// silences tracks the followers to which a call has failed, until they answer a heartbeat.
type silences struct {
	mu         sync.Mutex
	byFollower map[raft.ServerID]*silence
}

type silence struct {
	over   chan struct{} // closed when the follower answers a heartbeat
	missed bool          // a heartbeat has failed; read it only after over is closed
}

// begin records that a call to a follower has failed.
func (s *silences) begin(id raft.ServerID) *silence {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byFollower[id] == nil {
		s.byFollower[id] = &silence{over: make(chan struct{})}
	}
	return s.byFollower[id]
}

// beaten records the outcome of a heartbeat. An answer in a later term counts too, because Raft ignores the term in
// such answers, and must learn it from its next call with entries.
func (s *silences) beaten(id raft.ServerID, answered bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch current := s.byFollower[id]; {
	case current == nil:
	case answered:
		close(current.over)
		delete(s.byFollower, id)
	default:
		current.missed = true
	}
}

// holdFailure delays the error of a call in the given term, until the follower answers or Raft no longer replicates to it.
func (t *Raft) holdFailure(id raft.ServerID, term uint64, err error) error {
	if t.idle.news == nil || t.member == nil {
		return err
	}
	silence, unreachable := t.silences.begin(id), fmt.Errorf("%w: %w", ErrUnreachable, err)
	for {
		// The news changes with each failed heartbeat, each commit of a configuration, and before Raft shuts down.
		now, next := t.idle.news.look()
		if state, current := t.hearts.state(); now.ended || state != raft.Leader || current != term || !t.member(id) {
			return unreachable
		}
		select {
		case <-next:
		case <-silence.over:
			if silence.missed {
				return unreachable
			}
			return err
		case <-t.stop:
			return unreachable
		}
	}
}

// InstallSnapshot implements raft.Transport. After a failure it closes the snapshot, which would otherwise keep the log
// from being truncated for as long as the follower is down. Raft closes the snapshot a second time.
func (t *Raft) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	err := t.Inner.InstallSnapshot(id, target, args, resp, data)
	if err == nil {
		return nil
	}
	if snapshot, ok := data.(io.Closer); ok {
		err = errors.Join(err, snapshot.Close())
	}
	return t.holdFailure(id, args.Term, err)
}
