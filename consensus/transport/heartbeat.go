package transport

import (
	"sync"

	"github.com/hashicorp/raft"
)

// State returns a node's current Raft state and term.
type State func() (state raft.RaftState, term uint64)

// The type heartbeats answers the leader's heartbeats, instead of leaving that to the Raft library.
//
// Raft's own fast path runs the whole AppendEntries handler on a transport goroutine. There, a heartbeat with a newer
// term changes the state and term in a race with the main loop (raft issue 695). A follower that is already in the
// heartbeat's term has nothing to change, so this type answers at once. The leader then keeps its leadership even if
// the follower's main loop is waiting for the disk. The main loop gets a copy, so that it records the contact. All
// other heartbeats are handled only by the main loop.
//
// The answer states only that this node was in the request's term at that moment. So the leader may use it to confirm
// its leadership for a linearizable read.
type heartbeats struct {
	state State
	queue chan<- raft.RPC // the queue that Raft's main loop reads

	mu      sync.Mutex
	copied  chan raft.RPCResponse // receives the main loop's answer to the last copied heartbeat
	waiting bool                  // that answer has not been received yet
}

func newHeartbeats(state State, queue chan<- raft.RPC) *heartbeats {
	return &heartbeats{state: state, queue: queue, copied: make(chan raft.RPCResponse, 1)}
}

// isHeartbeat recognizes a heartbeat in the same way as Raft's network transport. It requires the leader to set
// RPCHeader.Addr, which Raft has done since version 1.4.
func isHeartbeat(rpc raft.RPC) bool {
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	return ok && isBeat(req)
}

func isBeat(req *raft.AppendEntriesRequest) bool {
	return req.Term != 0 && len(req.Addr) > 0 &&
		req.PrevLogEntry == 0 && req.PrevLogTerm == 0 && len(req.Entries) == 0 && req.LeaderCommitIndex == 0
}

// handle answers a heartbeat, or passes it to Raft's main loop. It never blocks.
func (h *heartbeats) handle(rpc raft.RPC) {
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	state, term := h.state()
	if !ok || state != raft.Follower || req.Term != term || req.ProtocolVersion != raft.ProtocolVersionMax {
		h.pass(rpc)
		return
	}
	h.copyToMain(rpc)
	rpc.Respond(&raft.AppendEntriesResponse{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax},
		Term:      term,
		Success:   true,
	}, nil)
}

// copyToMain sends a copy of a heartbeat to the main loop, which records the contact with the leader. Linearizable
// reads can trigger many heartbeats. To limit the loop's work, at most one copy is pending.
func (h *heartbeats) copyToMain(rpc raft.RPC) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.waiting {
		select {
		case <-h.copied:
			h.waiting = false
		default:
			return
		}
	}
	select {
	case h.queue <- raft.RPC{Command: rpc.Command, RespChan: h.copied}:
		h.waiting = true
	default: // the main loop's queue is full
	}
}

// pass sends a heartbeat to the main loop. If the queue is full, it refuses the heartbeat, and the leader retries.
func (h *heartbeats) pass(rpc raft.RPC) {
	select {
	case h.queue <- rpc:
	default:
		rpc.Respond(nil, errBusy)
	}
}
