package succession

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/shared"
)

// Succession is the part of a node that handles leader changes. A leader transfers its leadership to another voter
// (transfer.go). A follower starts an election if the leader's process has exited (early_election.go).
// The election timeout grows after failed elections (election_timeout.go). Calls to an unreachable member are
// cancelled (lost_members.go). A follower detects a silent leader sooner than Raft alone would
// (silent_leader.go).
type Succession struct {
	shared.Env
	peers      Network
	patience   time.Duration // a voter that is silent for this long is the last choice as the next leader
	heartbeat  time.Duration // the configured heartbeat timeout
	election   time.Duration // the configured election timeout
	offers     offers
	losses     losses
	hungUp     chan struct{}              // signals that a connection from another node has closed
	lostLeader atomic.Pointer[lostLeader] // nil unless this node has detected that its leader has exited

	StoppedAt func(raft.ServerID) time.Time // when a member announced its stop; set before the node opens
}

// Network has the methods of consensus.Network that this package uses.
type Network interface {
	peercall.Requester
	Transport() raft.Transport
	LastAck(id raft.ServerID) time.Time
	Match(id raft.ServerID) uint64
	Gone(peer raft.ServerID) bool
}

// New returns a Succession for the configured heartbeat and election timeouts. Set StoppedAt before use.
func New(s shared.Env, peers Network, heartbeat, election time.Duration) *Succession {
	return &Succession{
		Env: s, peers: peers, patience: 2 * heartbeat, election: election,
		heartbeat: heartbeat, hungUp: make(chan struct{}, 1), losses: losses{contacts: map[raft.ServerID]contact{}},
	}
}
