package transport

import (
	"sort"

	"github.com/hashicorp/raft"
)

// Base returns the index and term of the last entry in the state that this node copied from another node. It
// returns zeros if there is no copied state. The raft log may lack that entry and all earlier entries.
type Base func() (index, term uint64)

// aboveBase shortens an incoming AppendEntries call if this node has copied its state from another node. It removes the
// entries that the copied state already includes. The last such entry is the base. A leader sends such entries if it
// does not know how far this node has advanced:
//
//	leader sends    prev │ entries ────────────▶
//	                            base ▲
//	raft is given                    │ entries ▶
//
// A leader resumes replication at the index that a follower had when it disconnected. If the follower has copied a
// state since then, its log has no entry at that index, and raft 1.7.3 refuses the call. The leader then steps back
// through its whole log, one entry per call, and finally sends an unnecessary snapshot.
//
// Removing the entries is safe: they are committed, so every leader that Raft accepts has the same entries. If the call
// has a different term for the base entry, it is passed on unchanged.
func (base Base) aboveBase(rpc raft.RPC) raft.RPC {
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || base == nil || isHeartbeat(rpc) {
		return rpc
	}
	index, term := base()
	if req.PrevLogEntry >= index || req.Term < term || len(req.Entries) == 0 {
		return rpc
	}
	above := sort.Search(len(req.Entries), func(i int) bool { return req.Entries[i].Index > index })
	if above == 0 {
		return rpc // the entries have a gap, so let Raft refuse the call
	}
	if last := req.Entries[above-1]; last.Index == index && last.Term != term {
		return rpc
	}
	moved := *req // copy the request, because a sender in the same process shares it
	moved.PrevLogEntry, moved.PrevLogTerm, moved.Entries = index, term, req.Entries[above:]
	rpc.Command = &moved
	return rpc
}
