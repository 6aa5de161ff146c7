package consensus

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// succession is the part of a node that handles leader changes. A leader transfers its leadership to another voter
// (succession_transfer.go). A follower starts an election if the leader's process has exited (succession_early.go).
// The election timeout grows after failed elections (succession_timeout.go). Calls to an unreachable member are
// cancelled (succession_lost.go). A follower detects a silent leader sooner than Raft alone would
// (succession_prompt.go).
type succession struct {
	shared
	peers      successionNetwork
	patience   time.Duration // a voter that is silent for this long is the last choice as the next leader
	heartbeat  time.Duration // the configured heartbeat timeout
	election   time.Duration // the configured election timeout
	offers     offers
	losses     losses
	hungUp     chan struct{}              // signals that a connection from another node has closed
	lostLeader atomic.Pointer[lostLeader] // nil unless this node has detected that its leader has exited

	stoppedAt func(raft.ServerID) time.Time // when a member announced its stop; set before the node opens
}

// successionNetwork has the methods of Network that the type succession uses.
type successionNetwork interface {
	requester
	Transport() raft.Transport
	LastAck(id raft.ServerID) time.Time
	Match(id raft.ServerID) uint64
	Gone(peer raft.ServerID) bool
}

func newSuccession(s shared, peers successionNetwork, heartbeat, election time.Duration) *succession {
	return &succession{
		shared: s, peers: peers, patience: 2 * heartbeat, election: election,
		heartbeat: heartbeat, hungUp: make(chan struct{}, 1), losses: losses{contacts: map[raft.ServerID]contact{}},
	}
}
