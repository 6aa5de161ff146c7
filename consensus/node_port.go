package consensus

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/transport"
)

// port implements Network with the Raft port, which is the TCP port for traffic between nodes. Production nodes use it.
type port struct {
	*transport.Port
}

var _ Network = port{}

// connect opens the Network through which the node reaches its peers.
func (n *Node) connect() (Network, error) {
	if n.cfg.Network != nil {
		return n.cfg.Network(n)
	}
	p, err := transport.Open(transport.Config{
		Listener: n.listener,
		ID:       n.env.ServerID,
		Resolve:  n.members.PeerAddress,
		Hello:    n.answerHello,
		Serve:    n.Serve,
		Local:    n.RaftLocal(),
		Segments: n.OpenSegment,
		Image:    n.Image,
		HungUp:   n.HungUp,
		Security: n.cfg.Security,
		Admit:    n.members.refuseRemoved,
		API:      n.cfg.API,

		SegmentRate: n.cfg.CatchupRate,

		RaftLogger: n.cfg.RaftLogger,
		Logger:     n.env.Logger,
	})
	if err != nil {
		return nil, err
	}
	return port{p}, nil
}

// answerHello answers another node's Introduction message on the Raft port. It gets the caller's server id if the
// caller's certificate proves that id, and "" otherwise.
func (n *Node) answerHello(from raft.ServerID, introduction []byte) ([]byte, error) {
	var caller Introduction
	if err := json.Unmarshal(introduction, &caller); err != nil {
		return nil, fmt.Errorf("decode introduction: %w", err)
	}
	if from != "" && caller.ServerID != string(from) {
		return nil, fmt.Errorf("%s introduces itself as %q", from, caller.ServerID)
	}
	in, err := n.Introduce(caller)
	if err != nil {
		return nil, err
	}
	return encodeIntroduction(in)
}

func encodeIntroduction(in Introduction) ([]byte, error) {
	b, err := json.Marshal(in)
	if err != nil {
		return nil, fmt.Errorf("encode introduction: %w", err)
	}
	return b, nil
}

// RaftLocal returns the parts of this node that Raft's transport uses.
func (n *Node) RaftLocal() transport.Local {
	return transport.Local{State: n.RaftState, Base: n.raftBase, Voter: n.raftVoter, Member: n.raftMember, Disk: n.files.Log,
		News: &n.files.News, Beat: n.cfg.beat(), Receive: n.ReceiveSnapshot, Backlog: &n.env.Backlog, Tailed: n.reads.Tailed,
		RoundTrip: n.env.Distances.To}
}

// RaftState returns this node's current Raft state and term.
func (n *Node) RaftState() (raft.RaftState, uint64) {
	r := n.env.Raft.Load()
	if r == nil {
		return raft.Shutdown, 0
	}
	return r.State(), r.CurrentTerm()
}

// raftBase returns the index and term of the last entry in the state that this node copied from another node. It
// returns zeros if the node has no copied state.
func (n *Node) raftBase() (index, term uint64) {
	if base := n.files.Entries.Base.Load(); base != nil {
		return base.Index, base.Term
	}
	return 0, 0
}

// raftVoter returns the given id if that server is a voter in this node's Raft configuration. Otherwise it returns the
// id of any voter. See transport.Voter.
func (n *Node) raftVoter(id raft.ServerID) raft.ServerID {
	r := n.env.Raft.Load()
	if r == nil {
		return id
	}
	other := id
	for _, s := range r.GetConfiguration().Configuration().Servers {
		switch {
		case s.Suffrage != raft.Voter:
		case s.ID == id:
			return id
		default:
			other = s.ID
		}
	}
	return other
}

// raftMember reports whether a server is in this node's latest Raft configuration. Raft must be running.
func (n *Node) raftMember(id raft.ServerID) bool {
	servers := n.env.Raft.Load().GetConfiguration().Configuration().Servers
	return slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID == id })
}

// HangUp closes all connections to the other nodes, so that they stop waiting for this node. The node must shut
// down afterwards.
func (n *Node) HangUp() error { return n.peers.Close() }

// Transport implements Network.
func (p port) Transport() raft.Transport { return p.Raft() }

// Begin implements Network.
func (p port) Begin() uint64 { return p.Rounds().Begin() }

// Acked implements Network.
func (p port) Acked(id raft.ServerID) uint64 { return p.Rounds().Acked(id) }

// Changed implements Network.
func (p port) Changed() <-chan struct{} { return p.Rounds().Changed() }

// LastAck implements Network.
func (p port) LastAck(id raft.ServerID) time.Time { return p.Rounds().LastAck(id) }

// Match implements Network.
func (p port) Match(id raft.ServerID) uint64 { return p.Rounds().Match(id) }

// Introduce implements Network.
func (p port) Introduce(ctx context.Context, address string, own Introduction) (Introduction, error) {
	mine, err := encodeIntroduction(own)
	if err != nil {
		return Introduction{}, err
	}
	b, is, err := p.Hello(ctx, address, mine)
	if err != nil {
		return Introduction{}, err
	}
	var in Introduction
	if err := json.Unmarshal(b, &in); err != nil {
		return Introduction{}, fmt.Errorf("decode introduction: %w", err)
	}
	if err := is(raft.ServerID(in.ServerID)); err != nil {
		return Introduction{}, fmt.Errorf("the node at %s: %w", address, err)
	}
	return in, nil
}

// DialAPI opens a connection to the API of another node, over its raft port. The connection is closed when this node
// finds that the other node has stopped answering.
func (n *Node) DialAPI(ctx context.Context, serverID string) (net.Conn, error) {
	return n.succession.DialUntilLost(ctx, raft.ServerID(serverID), n.peers.DialAPI)
}
