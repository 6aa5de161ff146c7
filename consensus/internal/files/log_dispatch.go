package files

import (
	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/consensus/transport"
)

// dispatchLog wraps the Raft log so that a leader syncs and replicates entries in parallel. raft 1.7.3 stores a
// leader's entries before it sends them, so the leader's and the follower's disks would sync one after the other. On a
// leader, dispatchLog writes commands without waiting for the sync.
//
// Raft counts these commands as stored at once, and so may consider them committed too early. Until the commands are
// durable, transport.Disk hides the commit from other nodes, and fsm.ApplyBatch does not apply them on this node. All
// other types of entries are synced before the call returns, because configurations take effect inside Raft. A follower
// also syncs all entries before the call returns.
type dispatchLog struct {
	*raftlog.Log
	leads func() bool // reports whether this node leads; called on Raft's main loop
	news  *transport.News
}

// StoreLogs implements raft.LogStore.
func (l dispatchLog) StoreLogs(entries []*raft.Log) error {
	err := l.store(entries)
	if err == nil && len(entries) > 0 {
		l.news.Stored(entries[len(entries)-1].Index)
	}
	return err
}

func (l dispatchLog) store(entries []*raft.Log) error {
	for _, e := range entries {
		if e.Type != raft.LogCommand {
			return l.Log.StoreLogs(entries)
		}
	}
	if !l.leads() {
		return l.Log.StoreLogs(entries)
	}
	return l.Write(entries)
}

// StoreLog implements raft.LogStore.
func (l dispatchLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }
