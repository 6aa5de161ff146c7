package consensus

import (
	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/consensus/transport"
)

// dispatchLog is the raft log of a node that may lead. raft 1.7.3 stores a leader's entries
// before it sends them, so that two disks would work one after the other. Commands are
// only written, and the disk works while they travel.
//
// Raft counts them as stored at once, and so may take them for committed too early. They are
// held back until they are durable: by transport.Disk towards other nodes, by fsm.ApplyBatch
// towards all else. Configurations have an effect in Raft itself, so they, and all other
// entries, are stored as Raft expects it. So are those that a follower gets.
type dispatchLog struct {
	*raftlog.Log
	leads func() bool // asked by Raft's main loop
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
