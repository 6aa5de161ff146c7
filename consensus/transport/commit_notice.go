package transport

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/base/wakeup"
)

// Under a steady stream of writes, the leader does not report each commit in a separate message. The next entry carries
// the commit index soon, and extra messages would only slow the writers down.
//
// The log counts as busy if each of the last busyEntries entries arrived within busyGap of the previous commit. A few
// entries are not enough evidence, because even a low write rate causes a short burst after each slow sync.
const (
	busyGap     = 500 * time.Microsecond
	busyEntries = 16
)

// Urge reports that a client on a follower is waiting for the entries stored so far. As soon as these entries are
// committed, the transport itself sends the commit index to the followers. It uses an AppendEntries call without
// entries.
//
// Without Urge, followers learn of a commit with the next entry or after Raft's commit timeout. So writes from the
// leader's own clients cost no extra message to each follower.
func (n *News) Urge() {
	n.tell(func() { n.now.urged = n.now.stored })
	n.ring()
}

// SetEager sets the followers on which readers wait for new events. The leader tells these followers of each commit at
// once. It skips that message during a steady stream of writes, because the next entry soon carries the commit index.
// News keeps a reference to the slice.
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

// isEager reports whether the leader must report each commit at once to the followers that have waiting readers. It
// need not do so during a steady stream of writes, because the next entry soon carries the commit index.
func (p progress) isEager() bool { return p.eager != nil && p.inRow < busyEntries }

// countLocked counts how many entries were stored in quick succession. Once the count reaches busyEntries, the leader
// stops sending a separate message for each commit to followers with waiting readers.
func (n *News) countLocked() {
	if n.now.eager != nil && (n.now.committed < n.now.stored || time.Since(n.committedAt) < busyGap) {
		n.now.inRow = min(n.now.inRow+1, busyEntries)
	} else {
		n.now.inRow = 0
	}
}

// owed returns the commit index that the leader must send to a follower at once, because a client may wait there.
func (p progress) owed(id raft.ServerID) uint64 {
	if p.isEager() && slices.Contains(*p.eager, id) {
		return p.committed
	}
	return min(p.urged, p.committed)
}

// ring wakes the goroutine that sends a new commit index to the followers (sendNotices).
func (n *News) ring() {
	wakeup.Send(n.bell())
}

func (n *News) bell() chan struct{} {
	n.making.Do(func() { n.rung = make(chan struct{}, 1) })
	return n.rung
}

// sendNotices sends the commit index to each follower that needs it at once. It runs until the transport closes.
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

// notice is an AppendEntries call that only reports the commit index, together with the follower's address.
type notice struct {
	target raft.ServerAddress
	call   raft.AppendEntriesRequest
}

// send sends the commit index to a follower, and reports whether the follower accepted it. Raft's next call deals with
// any failure.
func (t *Raft) send(id raft.ServerID, n notice) bool {
	var resp raft.AppendEntriesResponse
	call := n.call
	return t.Inner.AppendEntries(id, n.target, &call, &resp) == nil && resp.Success && resp.Term == call.Term
}

// dueNotices returns the calls that must be sent now to report a new commit index. Only followers that already have the
// whole log get such a call. The other followers will soon get the commit index with their missing entries. Each
// follower has at most one such call in flight.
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

// noticed records whether a follower accepted the commit index that was sent to it. It triggers another call if the
// follower already needs a newer commit index.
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

// noticeIn lets waiting readers on this follower see committed events sooner. If readers are waiting, it returns a copy
// of an incoming AppendEntries call without the entries.
//
// Raft reads a call's commit index only after it has synced the call's entries. If Raft gets the copy first, it applies
// the committed entries during that sync. The answer to the copy is ignored.
func (t *Raft) noticeIn(rpc raft.RPC) (raft.RPC, bool) {
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || len(req.Entries) == 0 || req.PrevLogEntry == 0 || t.tailed == nil || !t.tailed() {
		return raft.RPC{}, false
	}
	call := *req
	call.Entries = nil
	return onlyCompared(raft.RPC{Command: &call, RespChan: make(chan raft.RPCResponse, 1)}), true
}
