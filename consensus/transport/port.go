package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/oslimit"
	"github.com/edri-io/edri/internal/pki"
)

const (
	// preambleTimeout is how long a peer may take to send the first bytes, which state a connection's purpose. The
	// connection is closed after that.
	preambleTimeout = 5 * time.Second
	dialTimeout     = 2 * time.Second
	// rpcTimeout limits each write of a Raft call, and the wait for the answer after the last write. A timeout
	// closes the connection.
	rpcTimeout = 5 * time.Second
	// An incoming call or transfer fails if no data arrives for the duration callIdle.
	callIdle = 10 * time.Second
	// acceptQueue limits the connections that wait for Raft to accept them. maxGreeting limits the connections that
	// have not identified themselves yet; see greetings.
	acceptQueue = 16
	maxGreeting = 128
)

// keepAlive configures TCP keep-alive probes, which detect a dead host within about 15 s.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 5 * time.Second, Count: 2}

// Port is this node's raft port, together with its connections to other nodes.
type Port struct {
	cfg      Config
	listener net.Listener
	address  net.Addr
	raft     *Raft
	rounds   *Rounds

	accepted chan net.Conn // connections that wait for Raft to accept them
	greeting greetings
	sending  chan struct{} // a semaphore that limits concurrent transfers of journal segments
	pace     pace          // limits the combined rate of all segment transfers
	lifetime context.Context
	end      context.CancelFunc
	once     sync.Once
	done     sync.WaitGroup // the port's own goroutines
	served   sync.WaitGroup // counts the connections that Raft serves or is about to serve
	secured  pki.Connections

	mu    sync.Mutex
	conns map[net.Conn]struct{} // the open connections; nil once the port is closed
	links map[raft.ServerID]*link
	// installs holds the peers to which a snapshot is being sent. The key is the peer's address.
	installs map[string]raft.ServerID
	warned   map[tlsFault]time.Time // when each recent warning was logged, see warns
}

// Listen reserves the raft port, for Config.Listener. Callers wait until Open serves them.
func Listen(address string) (net.Listener, error) {
	listener, err := freeport.Listen(address)
	if err != nil {
		return nil, fmt.Errorf("listen on the raft port: %w", err)
	}
	return listener, nil
}

// Open serves the raft port.
func Open(cfg Config) (_ *Port, err error) {
	cfg.normalise()
	listener := cfg.Listener
	if listener == nil {
		if listener, err = Listen(cfg.Listen); err != nil {
			return nil, err
		}
	}
	p := &Port{
		cfg:      cfg,
		listener: oslimit.Member.Listener(listener),
		address:  identified(cmp.Or(string(cfg.ID), listener.Addr().String())),
		rounds:   NewRounds(),
		accepted: make(chan net.Conn, acceptQueue),
		sending:  make(chan struct{}, maxSendingSegments),
		pace:     pace{rate: cfg.SegmentRate},
		installs: map[string]raft.ServerID{},
		conns:    map[net.Conn]struct{}{},
		links:    map[raft.ServerID]*link{},
		warned:   map[tlsFault]time.Time{},
	}
	p.lifetime, p.end = context.WithCancel(context.Background()) // cancelled by Close
	inner := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Logger:          cfg.RaftLogger,
		Stream:          stream{p},
		MaxPool:         maxPooled, // one connection each for heartbeats, replication and votes
		MaxRPCsInFlight: maxInFlight,
		Timeout:         rpcTimeout,
	})
	p.raft = WrapRaft(resolving{inner, p.cfg.Resolve, p.installing}, p.rounds, cfg.Local)
	p.done.Go(p.accept)
	if cfg.Security != nil {
		p.done.Go(p.endRevoked)
	}
	return p, nil
}

// Raft returns Raft's transport.
func (p *Port) Raft() *Raft { return p.raft }

// Rounds returns the tracker that records which of Raft's calls each peer has answered.
func (p *Port) Rounds() *Rounds { return p.rounds }

// Addr returns the address that the port listens on.
func (p *Port) Addr() net.Addr { return p.listener.Addr() }

// Close ends all connections and waits for their goroutines. It is safe to call
// twice.
func (p *Port) Close() error {
	var err error
	p.once.Do(func() {
		p.end()
		err = p.listener.Close()
		p.mu.Lock()
		conns, links := p.conns, p.links
		p.conns, p.links = nil, nil
		p.mu.Unlock()
		for c := range conns {
			_ = c.Close()
		}
		for _, l := range links {
			l.close()
		}
		err = errors.Join(err, p.raft.Close())
		p.done.Wait()
		stream{p}.drain()
		p.served.Wait()
	})
	return err
}

func (p *Port) accept() {
	for {
		conn, err := p.listener.Accept()
		if err != nil {
			select {
			case <-p.lifetime.Done():
				return
			case <-time.After(10 * time.Millisecond): // the process may be out of file descriptors
				p.cfg.Logger.Warn("a connection was not accepted", "error", err)
				continue
			}
		}
		if !p.track(conn) {
			_ = conn.Close()
			return
		}
		p.greeting.enter(conn)
		p.done.Go(func() { p.greet(conn) })
	}
}

// track registers a connection so that Close closes it. It returns false if the port is already closed.
func (p *Port) track(conn net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil {
		return false
	}
	p.conns[conn] = struct{}{}
	return true
}

// forget removes a connection that track added.
func (p *Port) forget(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, conn)
}

// greet reads the first bytes of an accepted connection, which state its purpose. It then serves the connection, or
// hands it to Raft.
func (p *Port) greet(raw net.Conn) {
	if tcp, ok := raw.(*net.TCPConn); ok {
		_ = tcp.SetKeepAliveConfig(keepAlive) // a failure only delays the detection of a dead host
	}
	g, err := p.receivePreamble(raw)
	p.greeting.leave(raw)
	if err != nil {
		p.refuse(raw, err)
		return
	}
	switch g.purpose {
	case forRaft:
		p.served.Add(1)
		called := &calledConn{Conn: g.conn, idle: p.cfg.callIdle, closed: func() {
			p.forget(raw)
			p.served.Done()
			p.cfg.HungUp()
		}}
		select {
		case p.accepted <- called:
		case <-p.lifetime.Done():
			_ = called.Close()
		}
		return
	case forHello:
		err = p.answerHello(g)
	case forForward:
		err = serveFrames(g, p.cfg.Serve)
	case forSegment:
		err = p.serveSegment(g.conn)
	case forImage:
		err = p.serveImage(g.conn)
	case forAPI:
		if !oslimit.Trusted.MayKeep(raw) {
			err = oslimit.ErrFiles
			break
		}
		p.cfg.API(&ownedConn{Conn: g.conn, closed: func() { p.forget(raw) }})
		return
	}
	if err != nil && !errors.Is(err, io.EOF) && p.lifetime.Err() == nil {
		p.cfg.Logger.Debug("a connection to the raft port ended", "purpose", string(g.purpose), "error", err)
	}
	_ = g.conn.Close()
	p.drop(raw)
}

func (p *Port) drop(raw net.Conn) {
	_ = raw.Close()
	p.forget(raw)
}

// ownedConn is an accepted connection that another part of the node serves.
type ownedConn struct {
	net.Conn
	closed func()
	once   sync.Once
}

// Close implements net.Conn. The first call also runs c.closed, so that the Port stops tracking the connection.
func (c *ownedConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(c.closed)
	return err
}
