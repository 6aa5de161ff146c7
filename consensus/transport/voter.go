package transport

import "github.com/hashicorp/raft"

// Voter returns the given server id if that server is a voter in this node's Raft configuration. Otherwise it
// returns the id of any voter.
type Voter func(raft.ServerID) raft.ServerID

// asVoter makes Raft judge a candidate by its log, even if this node does not know yet that the candidate is a
// voter. It replaces the id in the request with the id of a known voter. That prevents this deadlock:
//
//	old leader   … promote n4   lost for good
//	n4           … promote n4   stands for election: its log is the longest
//	this node    …              raft 1.7.3 refuses n4, and is refused by it
//
// The replacement is safe. A candidate is a voter in its own configuration, and needs only a majority of that
// configuration. Raft uses the id in these calls only to check that the candidate is a voter.
func (voter Voter) asVoter(rpc raft.RPC) raft.RPC {
	if voter == nil {
		return rpc
	}
	switch req := rpc.Command.(type) {
	case *raft.RequestVoteRequest:
		known := *req // copy the request, because a sender in the same process shares it
		known.ID = []byte(voter(raft.ServerID(req.ID)))
		rpc.Command = &known
	case *raft.RequestPreVoteRequest:
		known := *req
		known.ID = []byte(voter(raft.ServerID(req.ID)))
		rpc.Command = &known
	}
	return rpc
}
