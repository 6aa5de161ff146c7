package consensus

import (
	"context"
	"io"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/transport"
)

// Network is a node's connection to its peers. In production it is the raft port (package transport); simulations use
// their own implementation.
type Network interface {
	// Transport returns the transport that Raft uses.
	Transport() raft.Transport

	// Begin, Acked and Changed track which of Raft's calls the followers have answered, for linearizable reads; see
	// reads.readIndexes.
	Begin() uint64
	Acked(id raft.ServerID) uint64
	Changed() <-chan struct{}
	// LastAck returns when the server last answered any call.
	LastAck(id raft.ServerID) time.Time

	// Gone reports whether a peer's address refuses connections, which suggests that its process has exited.
	Gone(peer raft.ServerID) bool

	// Match returns the index up to which the server's log matches the leader's log, or 0 if that is unknown in this
	// term.
	Match(id raft.ServerID) uint64

	// Go sends a request to a peer. Requests to the same peer keep their order. The done callback is called once. It
	// gets transport.ErrNotSent if the request certainly did not leave this node.
	Go(peer raft.ServerID, kind byte, payload []byte, done func(reply []byte, err error))

	// Introduce sends this node's Introduction to the node at an address, and returns that node's Introduction.
	Introduce(ctx context.Context, address string, own Introduction) (Introduction, error)

	// DialAPI opens a connection to the API of a peer.
	DialAPI(ctx context.Context, peer raft.ServerID) (net.Conn, error)

	// FetchSegment copies one of a peer's completed journal files to w and returns its size; see transport.Port.
	FetchSegment(ctx context.Context, peer raft.ServerID, address raft.ServerAddress, s transport.Segment, w io.Writer) (int64, error)

	// FetchImage writes a peer's state and journal to w, in the stream format of Node.Image. It returns errors from w
	// unchanged.
	FetchImage(ctx context.Context, peer raft.ServerID, address string, w io.Writer) error

	Close() error
}

// links holds the node's Network, which is set only when the node opens. Each part of the node declares an interface
// with the methods that it uses.
type links struct{ Network }
