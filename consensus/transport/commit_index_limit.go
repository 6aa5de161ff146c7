package transport

import "github.com/hashicorp/raft"

// onlyCompared limits the commit index of an AppendEntries call to the index of the call's last entry:
//
//	leader sends      prev │ entries           commit ▼
//	receiver's log    ───────────────── of an earlier leader
//	may be committed               ▲
//
// The call proves that the logs match only up to that entry. raft 1.7.3 commits up to the end of the receiver's
// log, which may include stale entries from an earlier leader. This can happen because a leader reads the end of
// its log before it reads the commit index. So a call without entries may carry a commit index beyond that end.
func onlyCompared(rpc raft.RPC) raft.RPC {
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok {
		return rpc
	}
	end := req.PrevLogEntry
	if n := len(req.Entries); n > 0 {
		end = req.Entries[n-1].Index
	}
	if req.LeaderCommitIndex <= end {
		return rpc
	}
	bounded := *req // copy the request, because a sender in the same process shares it
	bounded.LeaderCommitIndex = end
	rpc.Command = &bounded
	return rpc
}
