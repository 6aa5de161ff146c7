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
	// A peer that does not send its preamble within this time is cut off.
	preambleTimeout = 5 * time.Second
	dialTimeout     = 2 * time.Second
	// Raft's calls: for each write of one, and from the last to the answer. The
	// connection is dropped after it.
	rpcTimeout = 5 * time.Second
	// A call of which no byte comes for this long is over.
	callIdle = 10 * time.Second
	// Limits of the connections that wait for Raft to accept them, and of those that
	// have not sent their preamble yet; see greetings.
	acceptQueue = 16
	maxGreeting = 128
)

// A dead host is noticed by these probes within about 15 s.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 5 * time.Second, Count: 2}

// Port is this node's raft port and its connections to the peers'.
type Port struct {
	cfg      Config
	listener net.Listener
	address  net.Addr
	raft     *Raft
	rounds   *Rounds

	accepted chan net.Conn // Raft's
	greeting greetings
	sending  chan struct{} // a token for each segment that is being sent
	pace     pace          // of all segments together
	lifetime context.Context
	end      context.CancelFunc
	once     sync.Once
	done     sync.WaitGroup // the port's own goroutines
	served   sync.WaitGroup // connections that Raft has, or will be given
	secured  pki.Connections

	mu    sync.Mutex
	conns map[net.Conn]struct{} // open; nil once the port is closed
	links map[raft.ServerID]*link
	// To whom snapshots are on their way, by address.
	installs map[string]raft.ServerID
	warned   time.Time // when a warning was last logged, see refuse
}

// Open listens on the raft port.
func Open(cfg Config) (*Port, error) {
	cfg.normalise()
	listener, err := freeport.Listen(cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("listen on the raft port: %w", err)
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
	}
	p.lifetime, p.end = context.WithCancel(context.Background()) // the port's own life
	inner := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Logger:          cfg.RaftLogger,
		Stream:          stream{p},
		MaxPool:         maxPooled, // heartbeats, replication, a vote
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

// Rounds returns the numbering of Raft's calls.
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
			case <-time.After(10 * time.Millisecond): // out of descriptors, perhaps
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

// track remembers a connection for Close; false after it.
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

// greet reads the purpose of an accepted connection and serves it, or hands it to Raft.
func (p *Port) greet(raw net.Conn) {
	if tcp, ok := raw.(*net.TCPConn); ok {
		_ = tcp.SetKeepAliveConfig(keepAlive) // without it a dead host is noticed late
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

// Close implements net.Conn; the first call tells the port.
func (c *ownedConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(c.closed)
	return err
}
