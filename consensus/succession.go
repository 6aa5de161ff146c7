package consensus

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// succession is the part of a node that changes who leads. A leader offers the leadership to other
// voters (succession_transfer.go). A follower stands for election if the leader's process has ended
// (succession_early.go). Elections that fail get more time (succession_timeout.go). Calls to a
// member whose host is lost are ended (succession_lost.go). A follower notices a silent leader soon (succession_prompt.go).
type succession struct {
	shared
	peers      successionNetwork
	patience   time.Duration // after which a silent voter is the last to get an offer
	heartbeat  time.Duration // the configured heartbeat timeout
	election   time.Duration // the configured election timeout
	offers     offers
	losses     losses
	hungUp     chan struct{}              // has a token when a connection of another node has ended
	lostLeader atomic.Pointer[lostLeader] // nil: this node does not see that its leader has ended
}

// successionNetwork is the part of the Network that succession uses.
type successionNetwork interface {
	requester
	Transport() raft.Transport
	LastAck(id raft.ServerID) time.Time
	Match(id raft.ServerID) uint64
	Gone(peer raft.ServerID) bool
}

func newSuccession(s shared, cfg Config, peers successionNetwork) *succession {
	return &succession{
		shared: s, peers: peers, patience: 2 * cfg.HeartbeatTimeout, election: cfg.ElectionTimeout,
		heartbeat: cfg.HeartbeatTimeout, hungUp: make(chan struct{}, 1), losses: losses{contacts: map[raft.ServerID]contact{}},
	}
}
