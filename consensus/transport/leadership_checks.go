package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Rounds tracks which followers have answered a message that was sent after a given moment. It also tracks how far
// each follower's log matches the leader's log.
//
// Every AppendEntries call, including a heartbeat, is tagged with the current round before it is sent. If the
// answer has the same term as the call, the follower was still in that term after the round began. A refusal
// because of a log mismatch also counts, because it acknowledges the term too.
//
// Once a call has been sent in a newer term, answers in older terms are ignored. A goroutine from this node's
// earlier leadership may still call a follower that has not seen the newer term, and that answer proves nothing
// about the newer term. So a round must begin after this node has sent a call in its current term. That is always
// true once the leader has committed a command of its own.
type Rounds struct {
	mu      sync.Mutex
	current uint64
	term    uint64 // the highest term in which a call was sent
	acks    map[raft.ServerID]ack
	changed chan struct{} // closed when a follower acknowledges a newer round; nil until Changed needs it
	begun   chan struct{} // closed when the next round begins; nil until watch needs it
}

type ack struct {
	round uint64
	at    time.Time
	term  uint64
	match uint64 // in this term, the follower's log matches the leader's log up to this index
}

// NewRounds returns an empty Rounds.
func NewRounds() *Rounds {
	return &Rounds{acks: map[raft.ServerID]ack{}}
}

// Begin starts a new round, and returns its number. All later calls to followers are tagged with at least that number.
// So the leader can recognize answers to calls that were sent after this moment.
func (r *Rounds) Begin() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.current++
	if r.begun != nil {
		close(r.begun)
		r.begun = nil
	}
	return r.current
}

// watch returns the number of the latest leadership check (see Begin), and a channel that is closed when the next check
// begins.
func (r *Rounds) watch() (round uint64, begun <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.begun == nil {
		r.begun = make(chan struct{})
	}
	return r.current, r.begun
}

// Acked returns the number of the latest leadership check (see Begin) that the server has answered, or 0 if it has
// answered none.
func (r *Rounds) Acked(id raft.ServerID) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.acks[id].round
}

// LastAck returns when this server last answered a message. It returns the zero time if the server has never answered.
func (r *Rounds) LastAck(id raft.ServerID) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.acks[id].at
}

// Match returns the index up to which the server's log is known to match this node's log, or 0 if that is unknown.
// It uses only answers from the highest term in which this node has sent a call.
func (r *Rounds) Match(id raft.ServerID) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if a := r.acks[id]; a.term == r.term {
		return a.match
	}
	return 0
}

// Changed returns a channel that is closed when any server acknowledges a newer leadership check (see Begin) than
// before. Call it before Acked, so that no answer is missed.
func (r *Rounds) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.changed == nil {
		r.changed = make(chan struct{})
	}
	return r.changed
}

// sending records the term of a call that is about to be sent. It returns the number of the latest leadership check
// (see Begin), for which the call's answer will count.
func (r *Rounds) sending(req *raft.AppendEntriesRequest) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.term = max(r.term, req.Term)
	return r.current
}

// answered records a follower's answer, which confirms this node's leadership. Pass the round number that
// Rounds.sending returned for the call.
func (r *Rounds) answered(id raft.ServerID, round uint64, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) {
	if resp.Term != req.Term {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if req.Term != r.term {
		return
	}
	last := r.acks[id]
	next := ack{round: max(round, last.round), at: time.Now(), term: req.Term}
	if last.term == req.Term {
		next.match = last.match
	}
	if resp.Success { // a heartbeat has no previous index and no entries, so it leaves match unchanged
		next.match = max(next.match, req.PrevLogEntry+uint64(len(req.Entries)))
	}
	r.acks[id] = next
	if round > last.round && r.changed != nil {
		close(r.changed)
		r.changed = nil
	}
}
