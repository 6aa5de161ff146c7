package transport

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Config configures a Port.
type Config struct {
	Listen string // host:port
	// Listener is the result of Listen, if the caller has reserved the port already. Closing the Port closes it.
	Listener net.Listener

	// ID is this node's server id. Raft also uses it as the node's address, because Raft identifies nodes by address,
	// and a real host and port may change or move to another node.
	//
	// The port refuses connections that are meant for another id. Tests may leave ID empty. The port then uses its
	// listening address, and accepts any id.
	ID raft.ServerID

	// Resolve returns the address of a peer. It runs before each call, so addresses may change. If it is nil or
	// returns "", the address in Raft's configuration is used.
	Resolve func(id raft.ServerID) string

	// Security secures all connections. If it is nil, the network is trusted.
	Security *Security
	// Admit can refuse a node even though its certificate is valid. It is not called for the connections on which nodes
	// introduce themselves (see Hello). If it is nil, all nodes are admitted.
	Admit func(from raft.ServerID) error

	// Hello receives another node's introduction, and returns this node's introduction. It gets the caller's server id
	// if the caller's certificate proves that id, and "" otherwise.
	Hello func(from raft.ServerID, introduction []byte) ([]byte, error)
	Serve Handler // answers forwarded requests
	Local

	// Segments opens a sealed segment (a finished file of the journal) for a peer. It returns ErrNoSegment if this node
	// does not have the segment.
	Segments func(Segment) (SegmentFile, error)
	// SegmentRate limits the sending of segments, in bytes per second. The default is DefaultSegmentRate.
	SegmentRate int64

	// Image opens a copy of this node's state and journal for a node that has lost its state, and returns the size.
	// The port closes the reader when the image has been sent or the connection breaks.
	Image func() (io.ReadCloser, int64, error)

	// HungUp is called when an incoming Raft connection from another node has closed.
	HungUp func()

	// API serves a connection over which another node forwards calls to this node's API. It must close the
	// connection. If API is nil, such connections are closed at once.
	API func(conn net.Conn)

	RaftLogger hclog.Logger // by default, logs are discarded
	Logger     *slog.Logger // by default, logs are discarded

	callIdle     time.Duration // timeout for a stalled incoming call; only tests override the default
	replyTimeout time.Duration // timeout for a peer's reply; only tests override the default
}

func (c *Config) normalise() {
	if c.Resolve == nil {
		c.Resolve = func(raft.ServerID) string { return "" }
	}
	if c.Hello == nil {
		c.Hello = func(raft.ServerID, []byte) ([]byte, error) {
			return nil, errors.New("this node does not introduce itself")
		}
	}
	if c.Serve == nil {
		c.Serve = func(_ raft.ServerID, _ byte, _ []byte, reply func([]byte)) { reply(nil) }
	}
	if c.Admit == nil {
		c.Admit = func(raft.ServerID) error { return nil }
	}
	if c.API == nil {
		c.API = func(conn net.Conn) { _ = conn.Close() }
	}
	if c.State == nil {
		c.State = func() (raft.RaftState, uint64) { return raft.Shutdown, 0 }
	}
	if c.Receive == nil {
		c.Receive = func(context.Context, io.Reader, *raft.InstallSnapshotRequest) (func(), error) {
			return nil, errors.New("this node takes no snapshots")
		}
	}
	if c.Segments == nil {
		c.Segments = func(Segment) (SegmentFile, error) { return nil, ErrNoSegment }
	}
	c.SegmentRate = cmp.Or(c.SegmentRate, DefaultSegmentRate)
	if c.Image == nil {
		c.Image = func() (io.ReadCloser, int64, error) { return nil, 0, ErrNoImage }
	}
	if c.HungUp == nil {
		c.HungUp = func() {}
	}
	c.callIdle = cmp.Or(c.callIdle, callIdle)
	c.replyTimeout = cmp.Or(c.replyTimeout, replyTimeout)
	if c.RaftLogger == nil {
		c.RaftLogger = hclog.NewNullLogger()
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
}
