package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// holdFor is how long the leader may delay an AppendEntries call that tells the follower nothing new.
const holdFor = 5 * time.Second

// News tracks the progress of the leader's log, which the followers need to learn. Raft calls each follower every 2
// to 4 ms to report commits quickly. In an idle cluster, that makes up to 500 useless calls per second. The
// transport delays such a call until one of two things happens:
//
//	an entry is stored       the call is answered here, and raft sends the entry at once
//	an entry is committed    the call goes out with the newest commit index, unless that is of a later term, or the
//	                         next entry is about to carry it (see Announce)
//
// News does not delay heartbeats. A failed heartbeat releases the delayed call, because the follower may have
// restarted and lost the commit index. A nil *News delays nothing.
type News struct {
	making sync.Once
	rung   chan struct{} // wakes the goroutine that reports commits to followers; see ring

	mu          sync.Mutex
	now         progress
	next        chan struct{} // closed at the next change; nil if no goroutine is waiting
	committedAt time.Time     // the time of the last commit; updated only while SetEager names followers
}

// progress is the state of the leader's log at one moment.
type progress struct {
	stored    uint64 // the index of the last entry in the log
	committed uint64 // the index of the last entry that is committed, and durable on this node
	term      uint64 // the term of the last committed entry
	urged     uint64 // followers must learn at once of commits up to this index; see Urge
	// eager lists the followers with waiting readers (see SetEager), or is nil. A pointer keeps News comparable.
	eager     *[]raft.ServerID
	inRow     int  // the number of entries that have arrived in quick succession; see busyGap
	announced bool // another entry will probably follow at once; see Announce
	ended     bool
}

// over reports whether this record of the leader's log is no longer valid for calls in the given term. A later leader
// may have replaced the entries that the followers received in that term. The later leader's commit index must not be
// applied to the old entries.
func (p progress) over(term uint64) bool { return p.ended || p.term > term }

// Stored records that the leader's log now ends at the given index.
func (n *News) Stored(index uint64) {
	n.tell(func() {
		n.countLocked()
		n.now.stored = index
	})
}

// Committed records that the log is committed up to the entry with the given index and term.
func (n *News) Committed(index, term uint64) {
	n.tell(func() {
		if n.now.committed < n.now.urged || n.now.isEager() && index == n.now.stored {
			n.ring() // the transport reads the new values after mu is unlocked
		}
		n.now.committed, n.now.term = index, term
		if n.now.eager != nil {
			n.committedAt = time.Now()
		}
	})
}

// Announce records whether another entry will probably follow at once. While that is so, a new commit index waits for that
// entry, unless a client waits for it on a follower (see Urge and SetEager).
func (n *News) Announce(follows bool) {
	n.tell(func() { n.now.announced = follows })
}

// End releases the AppendEntries calls that wait for new entries or commits. Later calls are not delayed.
func (n *News) End() { n.tell(func() { n.now.ended = true }) }

func (n *News) tell(what func()) {
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	what()
	if n.next != nil {
		close(n.next)
		n.next = nil
	}
}

func (n *News) current() progress {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.now
}

// look returns the current state of the leader's log, and a channel that is closed at the next change.
func (n *News) look() (now progress, next <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.next == nil {
		n.next = make(chan struct{})
	}
	return n.now, n.next
}

// told describes the last AppendEntries call that a follower has accepted, and so what the follower knows.
type told struct {
	term, end, committed uint64 // the call's term, the last matching log index, and the commit index
	endTerm              uint64 // the term of the last matching entry
	target               raft.ServerAddress
	header               raft.RPCHeader
	resp                 raft.AppendEntriesResponse
}

// idling delays AppendEntries calls that tell a follower nothing new. For that, it remembers the last call that each
// follower accepted.
type idling struct {
	news *News
	stop <-chan struct{}

	mu       sync.Mutex
	told     map[raft.ServerID]told
	noticing map[raft.ServerID]bool // the followers to which a new commit index is being sent
}

// hold delays an AppendEntries call while it has no new information for the follower. It returns the call to send, and
// true. If it returns false, it has filled in the response itself, and the caller must not send the call.
func (i *idling) hold(id raft.ServerID, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (*raft.AppendEntriesRequest, bool) {
	if i.news == nil || len(args.Entries) > 0 {
		return args, true
	}
	timeout := time.NewTimer(holdFor)
	defer timeout.Stop()
	for {
		now, next := i.news.look()
		last := i.last(id)
		switch {
		case now.over(args.Term) || last.term != args.Term || last.end != args.PrevLogEntry:
			return args, true
		case last.committed < args.LeaderCommitIndex && !now.announced:
			return args, true
		case now.stored > last.end:
			*resp = last.resp
			return nil, false
		case now.committed > last.committed && !now.announced:
			newer := *args
			newer.LeaderCommitIndex = now.committed
			return &newer, true
		}
		select {
		case <-next:
		case <-timeout.C:
			return args, true
		case <-i.stop:
			return args, true
		}
	}
}

func (i *idling) last(id raft.ServerID) told {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.told[id]
}

// answered records a follower's answer to an AppendEntries call, so that later calls without new information can be
// delayed.
func (i *idling) answered(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) {
	if !resp.Success || resp.Term != args.Term {
		i.forget(id)
		return
	}
	last := told{
		term: args.Term, end: args.PrevLogEntry, endTerm: args.PrevLogTerm, committed: args.LeaderCommitIndex,
		target: target, header: args.RPCHeader, resp: *resp,
	}
	if n := len(args.Entries); n > 0 {
		last.end, last.endTerm = args.Entries[n-1].Index, args.Entries[n-1].Term
	}
	i.mu.Lock()
	i.told[id] = last
	i.mu.Unlock()
	if i.news != nil && last.committed < i.news.current().owed(id) {
		i.news.ring()
	}
}

// forget discards the record of which entries and commit index a follower knows, because the follower may have lost
// that information.
func (i *idling) forget(id raft.ServerID) {
	i.mu.Lock()
	delete(i.told, id)
	i.mu.Unlock()
	i.news.tell(func() {})
}
