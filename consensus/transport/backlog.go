package transport

import (
	"sync"

	"github.com/hashicorp/raft"
)

// Backlog records how far a follower must get to catch up with its leader. Raft cannot tell: a follower's own commit
// index never passes the end of its log, and heartbeats carry no commit index. A nil *Backlog records nothing.
type Backlog struct {
	mu            sync.Mutex
	first, latest uint64
}

// Commits returns the first and the latest commit index that a leader has sent since this node started, or since the
// last snapshot began to arrive. Both are 0 until a leader sends one.
func (b *Backlog) Commits() (first, latest uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.first, b.latest
}

// record takes note of an incoming call, whether or not Raft will accept it.
func (b *Backlog) record(rpc raft.RPC) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	switch req := rpc.Command.(type) {
	case *raft.InstallSnapshotRequest:
		b.first, b.latest = 0, 0
	case *raft.AppendEntriesRequest:
		if b.first == 0 {
			b.first = req.LeaderCommitIndex
		}
		b.latest = max(b.latest, req.LeaderCommitIndex)
	}
}
