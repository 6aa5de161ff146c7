package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// holdFor is how long a call is held back that has nothing to tell.
const holdFor = 5 * time.Second

// News is the progress that a leader's followers do not know yet. raft calls each follower
// every 2 to 4 ms, so that it soon hears of a commit: up to 500 calls a second, all useless
// while nothing happens. Such a call is held back until there is news:
//
//	an entry is stored       the call is answered here, and raft sends the entry at once
//	an entry is committed    the call goes out with the newest commit index, unless that is of a later term
//
// Heartbeats are not held back. One that fails ends the holding: the follower may have been
// restarted, and no longer know the commit index. A nil *News holds nothing back.
type News struct {
	making sync.Once
	rung   chan struct{} // see ring

	mu          sync.Mutex
	now         progress
	next        chan struct{} // closed by the next news; nil: nobody waits
	committedAt time.Time     // of the last commit, if a follower is eager
}

// progress is the news at one moment.
type progress struct {
	stored    uint64           // end of the log
	committed uint64           // and durable here
	term      uint64           // of the entry at committed
	urged     uint64           // see Urge
	eager     *[]raft.ServerID // see SetEager; nil: none. A pointer keeps News comparable
	inRow     int              // the last entries that followed closely on others; see busyGap
	ended     bool
}

// over reports whether the news is not for calls of a term. A later leader may have replaced the
// entries that the followers got in that term, so its commits say nothing about them.
func (p progress) over(term uint64) bool { return p.ended || p.term > term }

// Stored says that the leader's log ends at an entry.
func (n *News) Stored(index uint64) {
	n.tell(func() {
		n.countLocked()
		n.now.stored = index
	})
}

// Committed says that the entries up to index are committed. term is that of the last one.
func (n *News) Committed(index, term uint64) {
	n.tell(func() {
		if n.now.committed < n.now.urged || n.now.isEager() && index == n.now.stored {
			n.ring() // the transport looks when mu is free
		}
		n.now.committed, n.now.term = index, term
		if n.now.eager != nil {
			n.committedAt = time.Now()
		}
	})
}

// End says that nothing is to be held back any more.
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

// look returns the current news and a channel that is closed by the next.
func (n *News) look() (now progress, next <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.next == nil {
		n.next = make(chan struct{})
	}
	return n.now, n.next
}

// told is the last call that a follower has answered.
type told struct {
	term, end, committed uint64 // its log is the leader's up to end
	endTerm              uint64 // of the entry at end
	target               raft.ServerAddress
	header               raft.RPCHeader
	resp                 raft.AppendEntriesResponse
}

// idling remembers the last call that each follower answered.
type idling struct {
	news *News
	stop <-chan struct{}

	mu       sync.Mutex
	told     map[raft.ServerID]told
	noticing map[raft.ServerID]bool // a notice is under way
}

// hold waits while there is nothing to tell a follower. If it returns false, the call is
// answered; else the call that it returns is to be sent.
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
		case now.over(args.Term) || last.term != args.Term || last.end != args.PrevLogEntry || last.committed < args.LeaderCommitIndex:
			return args, true
		case now.stored > last.end:
			*resp = last.resp
			return nil, false
		case now.committed > last.committed:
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

// answered notes a follower's answer to a call.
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

// forget says that a follower may have lost the news of its last call.
func (i *idling) forget(id raft.ServerID) {
	i.mu.Lock()
	delete(i.told, id)
	i.mu.Unlock()
	i.news.tell(func() {})
}
