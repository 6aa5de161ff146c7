package transport

import (
	"context"
	"net"
	"time"

	"github.com/hashicorp/raft"
)

// stream adapts the port to the raft.StreamLayer interface, which raft.NetworkTransport uses.
type stream struct{ port *Port }

var _ raft.StreamLayer = stream{}

func (s stream) Accept() (net.Conn, error) {
	select {
	case conn := <-s.port.accepted:
		return conn, nil
	case <-s.port.lifetime.Done():
		return nil, net.ErrClosed
	}
}

// drain closes the connections that Raft will not accept any more.
func (s stream) drain() {
	for {
		select {
		case conn := <-s.port.accepted:
			_ = conn.Close()
		default:
			return
		}
	}
}

func (s stream) Close() error   { return nil } // Port.Close closes the listener
func (s stream) Addr() net.Addr { return s.port.address }

func (s stream) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.port.lifetime, timeout) // Raft gives no context
	defer cancel()
	id, host := splitTarget(address)
	var calling *callingConn
	greeted := false
	conn, err := s.port.dialOver(ctx, id, host, forRaft, func(raw net.Conn) net.Conn {
		// callingConn must be below TLS, because a TLS connection is unusable after a write has timed out.
		calling = &callingConn{Conn: raw, alive: func() bool { return greeted && s.port.installAlive(string(address)) }}
		calling.closed = func() { s.port.forget(calling) }
		return calling
	})
	if err != nil {
		return nil, err
	}
	greeted = true
	if !s.port.track(calling) {
		_ = conn.Close()
		return nil, net.ErrClosed
	}
	return conn, nil
}

// identified wraps a server id, so that it can be used as a net.Addr.
type identified string

func (identified) Network() string  { return "edri" }
func (a identified) String() string { return string(a) }

// installing records that a snapshot is being sent to a peer, so that the transfer does not time out while the peer is
// alive. Call the returned function when the transfer ends.
func (p *Port) installing(peer raft.ServerID, address raft.ServerAddress) (done func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.installs[string(address)] = peer
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.installs, string(address))
	}
}

// installAlive reports whether a snapshot is being sent to the given address, and the node there has answered recently.
func (p *Port) installAlive(address string) bool {
	p.mu.Lock()
	peer, installing := p.installs[address]
	p.mu.Unlock()
	return installing && time.Since(p.rounds.LastAck(peer)) < p.cfg.callIdle
}
