package server

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/remote"
)

const (
	// membersInterval is how often refused callers may have this node look up its members.
	membersInterval = 10 * time.Second
	lookupTimeout   = time.Second
	// fullInterval is the time between two warnings about refused connections.
	fullInterval = time.Minute
)

// Names of the limits, which are those of their settings.
const (
	maxConnections           = "max-connections"
	maxConnectionsPerAddress = "max-connections-per-address"
)

// connections holds the connections that clients have to the API's port to their limits. Those
// from this machine and from members are not counted: nobody far away can use up their room.
type connections struct {
	most, mostOfOne int
	members         func() []consensus.MemberStatus
	start           func(func()) // a goroutine that the server waits for
	logger          *slog.Logger
	refused         *prometheus.CounterVec

	mu     sync.Mutex
	open   int
	from   map[netip.Addr]int
	exempt map[netip.Addr]bool // the members' addresses
	looked time.Time           // when they were looked up last
	warned time.Time
}

func newConnections(cfg Config, members func() []consensus.MemberStatus, start func(func()), logger *slog.Logger) *connections {
	c := &connections{
		most: cfg.MaxConnections, mostOfOne: cfg.MaxConnectionsPerAddress, members: members, start: start, logger: logger,
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "edri_api_connections_refused_total",
			Help: "API connections closed at once, by the limit that they exceeded.",
		}, []string{"limit"}),
		from: map[netip.Addr]int{},
	}
	c.refused.WithLabelValues(maxConnections)
	c.refused.WithLabelValues(maxConnectionsPerAddress)
	return c
}

// listener returns a port without the connections that are too many.
func (c *connections) listener(port net.Listener) net.Listener { return limitedPort{port, c} }

type limitedPort struct {
	net.Listener
	connections *connections
}

// Accept implements net.Listener.
func (p limitedPort) Accept() (net.Conn, error) {
	for {
		conn, err := p.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if conn := p.connections.take(conn); conn != nil {
			return conn, nil
		}
	}
}

// take counts a connection until it is closed. It returns nil for one that is too many, and
// closes it.
func (c *connections) take(conn net.Conn) net.Conn {
	address := remote.Address(conn.RemoteAddr().String())
	if address.IsLoopback() {
		return conn
	}
	from := remote.Network(address)
	c.mu.Lock()
	defer c.mu.Unlock()
	limit := ""
	switch {
	case c.exempt[address]:
		return conn
	case c.from[from] >= c.mostOfOne:
		limit = maxConnectionsPerAddress
	case c.open >= c.most:
		limit = maxConnections
	default:
		c.open++
		c.from[from]++
		return &countedConn{Conn: conn, closed: func() { c.forget(from) }}
	}
	_ = conn.Close()
	c.refusedLocked(limit, from)
	return nil
}

func (c *connections) forget(from netip.Addr) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open--
	if c.from[from]--; c.from[from] == 0 {
		delete(c.from, from)
	}
}

// refusedLocked counts a refusal. The caller may be a member, which gets in with its next try.
func (c *connections) refusedLocked(limit string, from netip.Addr) {
	c.refused.WithLabelValues(limit).Inc()
	now := time.Now()
	if now.Sub(c.warned) >= fullInterval {
		c.warned = now
		c.logger.Warn("connections to the API are refused, since too many are open", "limit", limit, "remote", from.String())
	}
	if now.Sub(c.looked) >= membersInterval {
		c.looked = now
		c.start(c.lookUp)
	}
}

// lookUp finds the addresses of the members.
func (c *connections) lookUp() {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout) // a server that stops waits for it
	defer cancel()
	exempt := map[netip.Addr]bool{}
	for _, m := range c.members() {
		host, _, err := net.SplitHostPort(m.RaftAddress)
		if err != nil {
			continue
		}
		found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // an unknown one is looked up again
		for _, a := range found {
			exempt[a.Unmap()] = true
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.exempt = exempt
}

// otherMembers returns the members that the node knows.
func (s *Server) otherMembers() []consensus.MemberStatus {
	status, _ := s.node.Status() // a node that has no status knows none
	return status.Members
}

// countedConn is a connection that counts until it is closed.
type countedConn struct {
	net.Conn
	once   sync.Once
	closed func()
}

// NetConn returns the connection underneath.
func (c *countedConn) NetConn() net.Conn { return c.Conn }

// Close implements net.Conn.
func (c *countedConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(c.closed)
	return err
}

var descConnections = gaugeDesc("api_connections", "API connections that count towards the limits.")

// Describe implements prometheus.Collector.
func (c *connections) Describe(ch chan<- *prometheus.Desc) {
	ch <- descConnections
	c.refused.Describe(ch)
}

// Collect implements prometheus.Collector.
func (c *connections) Collect(ch chan<- prometheus.Metric) {
	c.mu.Lock()
	open := c.open
	c.mu.Unlock()
	ch <- prometheus.MustNewConstMetric(descConnections, prometheus.GaugeValue, float64(open))
	c.refused.Collect(ch)
}
