package transport

import (
	"errors"

	"github.com/hashicorp/raft"
)

var errDisk = errors.New("too many calls wait for the disk")

// Disk reports which entries of this node's log are durable. A leader sends entries while it is still syncing them
// (raftlog.Log.Write), but raft 1.7.3 counts them as stored immediately. So the transport adds two rules:
//
//   - The commit index that a leader sends never exceeds its own last durable entry. Only then do the leader and
//     the followers that answered form a majority that has stored the entry.
//   - A former leader may receive its own entries from the next leader. Raft finds them in the log and would
//     acknowledge them at once. The transport delays the call until the entries are durable.
//
// The leader's state machine itself waits for the sync before it applies an entry and answers the client.
type Disk interface {
	// Durable returns the index of the last durable entry at or before the given index.
	Durable(index uint64) uint64
	// AwaitDurable waits until the entries up to the given index are durable. After an error, they may never become
	// durable.
	AwaitDurable(index uint64) error
}

// committed limits the commit index of an outgoing call to this node's last durable entry.
func (t *Raft) committed(args *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	if t.disk == nil || args.LeaderCommitIndex == 0 {
		return args
	}
	durable := t.disk.Durable(args.LeaderCommitIndex)
	if durable == args.LeaderCommitIndex {
		return args
	}
	bounded := *args
	bounded.LeaderCommitIndex = durable
	return &bounded
}

// has reports whether all of this node's log entries up to the given index are synced to disk.
func (t *Raft) has(index uint64) bool { return t.disk == nil || t.disk.Durable(index) == index }

// passDurable passes a call to Raft once the entries up to the given index are durable on this node. It limits the
// number of waiting calls, because the leader keeps retrying while the disk hangs.
func (t *Raft) passDurable(rpc raft.RPC, index uint64) {
	select {
	case t.unsynced <- struct{}{}:
	default:
		rpc.Respond(nil, errDisk)
		return
	}
	t.done.Go(func() {
		defer func() { <-t.unsynced }()
		if err := t.disk.AwaitDurable(index); err != nil {
			rpc.Respond(nil, err)
			return
		}
		t.pass(rpc)
	})
}

// entriesEnd returns the index of the last entry in an AppendEntries call, or 0 if the call has no entries.
func entriesEnd(rpc raft.RPC) uint64 {
	if req, ok := rpc.Command.(*raft.AppendEntriesRequest); ok && len(req.Entries) > 0 {
		return req.Entries[len(req.Entries)-1].Index
	}
	return 0
}
