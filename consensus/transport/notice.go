package transport

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/base/wakeup"
)

// A log is busy if each of the last busyEntries entries came within busyGap after the commit before it.
// The next entry then brings the commit index soon, and notices would only slow the producers down.
// A steady trickle of writes has short rows of close entries too, after each slow sync.
const (
	busyGap     = 500 * time.Microsecond
	busyEntries = 16
)

// Urge says that somebody at a follower waits for the entries that are stored by now. Followers then
// hear of their commit at once, by a notice: a call without entries that raft does not know of.
// Otherwise they hear of it with the next entry, or after raft's commit timeout. That saves a
// leader's own clients a message to each follower for each entry.
func (n *News) Urge() {
	n.tell(func() { n.now.urged = n.now.stored })
	n.ring()
}

// SetEager names the followers that hear of each commit at once unless the log is busy, because readers
// wait there. News keeps the slice.
func (n *News) SetEager(followers []raft.ServerID) {
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.now.eager = nil
	if len(followers) > 0 {
		n.now.eager = &followers
	}
}

// isEager reports whether some followers should hear of each commit now.
func (p progress) isEager() bool { return p.eager != nil && p.inRow < busyEntries }

// countLocked notes whether an entry that is being stored follows closely on the entries before it.
func (n *News) countLocked() {
	if n.now.eager != nil && (n.now.committed < n.now.stored || time.Since(n.committedAt) < busyGap) {
		n.now.inRow = min(n.now.inRow+1, busyEntries)
	} else {
		n.now.inRow = 0
	}
}

// owed returns the commit index that a follower should hear of at once.
func (p progress) owed(id raft.ServerID) uint64 {
	if p.isEager() && slices.Contains(*p.eager, id) {
		return p.committed
	}
	return min(p.urged, p.committed)
}

// ring has the transport look for notices to send.
func (n *News) ring() {
	wakeup.Send(n.bell())
}

func (n *News) bell() chan struct{} {
	n.making.Do(func() { n.rung = make(chan struct{}, 1) })
	return n.rung
}

// sendNotices is the goroutine that starts notices.
func (t *Raft) sendNotices() {
	for {
		select {
		case <-t.idle.news.bell():
		case <-t.stop:
			return
		}
		for id, n := range t.idle.dueNotices() {
			t.done.Go(func() { t.idle.noticed(id, n, t.send(id, n)) })
		}
	}
}

// notice is a call without entries, and where it goes.
type notice struct {
	target raft.ServerAddress
	call   raft.AppendEntriesRequest
}

// send reports whether the follower has taken a notice. If not, raft's own next call finds out why.
func (t *Raft) send(id raft.ServerID, n notice) bool {
	var resp raft.AppendEntriesResponse
	call := n.call
	return t.Inner.AppendEntries(id, n.target, &call, &resp) == nil && resp.Success && resp.Term == call.Term
}

// dueNotices returns a notice for each follower that has the whole log and lacks a commit that it is owed.
// The others get entries soon, and the commit index with them. A follower has one notice under way at most.
func (i *idling) dueNotices() map[raft.ServerID]notice {
	now := i.news.current()
	i.mu.Lock()
	defer i.mu.Unlock()
	due := map[raft.ServerID]notice{}
	for id, last := range i.told {
		if i.noticing[id] || now.over(last.term) || last.end != now.stored || last.committed >= now.owed(id) {
			continue
		}
		i.noticing[id] = true
		due[id] = notice{last.target, raft.AppendEntriesRequest{
			RPCHeader: last.header, Term: last.term,
			PrevLogEntry: last.end, PrevLogTerm: last.endTerm, LeaderCommitIndex: now.committed,
		}}
	}
	return due
}

// noticed ends a notice.
func (i *idling) noticed(id raft.ServerID, n notice, taken bool) {
	i.mu.Lock()
	delete(i.noticing, id)
	if last, ok := i.told[id]; ok && taken && last.term == n.call.Term {
		last.committed = max(last.committed, n.call.LeaderCommitIndex)
		i.told[id] = last
	}
	i.mu.Unlock()
	if !taken {
		i.forget(id)
	} else if n.call.LeaderCommitIndex < i.news.current().owed(id) {
		i.news.ring()
	}
}

// noticeIn returns the notice that a call with entries contains, if readers wait at this node. raft looks at a
// call's commit index only after it has synced the call's entries. Given the notice first, it applies the
// committed entries during that sync. Nobody waits for the notice's answer.
func (t *Raft) noticeIn(rpc raft.RPC) (raft.RPC, bool) {
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || len(req.Entries) == 0 || req.PrevLogEntry == 0 || t.tailed == nil || !t.tailed() {
		return raft.RPC{}, false
	}
	call := *req
	call.Entries = nil
	return onlyCompared(raft.RPC{Command: &call, RespChan: make(chan raft.RPCResponse, 1)}), true
}
