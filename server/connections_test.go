package server

import (
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/connlimit"
	"github.com/edri-io/edri/server/config"
)

// remoteConn is a connection that comes from an address.
type remoteConn struct {
	net.Conn
	address string
}

func (c remoteConn) RemoteAddr() net.Addr {
	a, err := net.ResolveTCPAddr("tcp", c.address)
	if err != nil {
		panic(err)
	}
	return a
}

// callers connect to a port of limited connections.
type callers struct {
	t *testing.T
	*connections
	port, limited net.Listener
}

func newCallers(t *testing.T, most, mostOfOne int, members ...consensus.MemberStatus) *callers {
	cfg := config.Config{MaxConnections: most, MaxConnectionsPerAddress: mostOfOne}
	now := func(f func()) { go f() }
	c := newConnections(cfg, func() []consensus.MemberStatus { return members }, now, slog.New(slog.DiscardHandler))
	port := newHandoffListener(&net.TCPAddr{})
	t.Cleanup(func() { _ = port.Close() })
	return &callers{t, c, port, c.Listener(port)}
}

// connect returns the node's side of a connection; nil: it was refused.
func (c *callers) connect(address string) net.Conn {
	c.t.Helper()
	ours, theirs := net.Pipe()
	conn := c.Take(remoteConn{theirs, address})
	if conn != nil {
		c.t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	if _, err := ours.Read(make([]byte, 1)); err != io.EOF {
		c.t.Errorf("a refused caller sees %v, want the end", err)
	}
	return nil
}

// tells reports whether the metrics have a value.
func (c *callers) tells(limit string, want float64) {
	c.t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(c.connections)
	families, err := registry.Gather()
	if err != nil {
		c.t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == "edri_gateway_connections_refused_total" {
			continue // of another port
		}
		for _, m := range family.GetMetric() {
			switch labels := m.GetLabel(); {
			case len(labels) == 0 && limit == "" && m.GetGauge().GetValue() != want:
				c.t.Errorf("%v connections are open, want %v", m.GetGauge().GetValue(), want)
			case len(labels) == 1 && labels[0].GetValue() == limit && m.GetCounter().GetValue() != want:
				c.t.Errorf("%v connections were refused by %s, want %v", m.GetCounter().GetValue(), limit, want)
			}
		}
	}
}

func TestConnectionsAreHeldToTheirLimits(t *testing.T) {
	t.Parallel()
	c := newCallers(t, 3, 2)
	first := c.connect("10.0.0.1:1")
	if first == nil || c.connect("10.0.0.1:2") == nil {
		t.Fatal("refused below the limits")
	}
	if c.connect("10.0.0.1:3") != nil {
		t.Error("an address has more connections than it may")
	}
	if c.connect("[2001:db8::1]:1") == nil {
		t.Error("another address is refused, though there is room")
	}
	if c.connect("10.0.0.2:1") != nil {
		t.Error("there are more connections than there may be")
	}
	for range 5 {
		if c.connect("127.0.0.1:1") == nil || c.connect("[::1]:1") == nil {
			t.Error("a caller of this machine is refused")
		}
	}
	c.tells(connlimit.InAll, 1)
	c.tells(connlimit.PerAddress, 1)
	c.tells("", 3)
	_ = first.Close()
	_ = first.Close() // counts once
	if c.connect("10.0.0.2:1") == nil || c.connect("10.0.0.3:1") != nil {
		t.Error("a closed connection leaves room for one")
	}
	c.tells("", 3)
}

// The port itself leaves out refused connections, and serves those behind them.
func TestARefusedConnectionDoesNotHoldUpThePort(t *testing.T) {
	t.Parallel()
	c := newCallers(t, 1, 1)
	port := c.port.(*handoffListener)
	go func() {
		for _, from := range []string{"10.0.0.1:1", "10.0.0.2:1", "127.0.0.1:1"} {
			_, theirs := net.Pipe()
			port.give(remoteConn{theirs, from})
		}
	}()
	for _, want := range []string{"10.0.0.1:1", "127.0.0.1:1"} {
		conn, err := c.limited.Accept()
		if err != nil || conn.RemoteAddr().String() != want {
			t.Fatalf("accepted %v, %v; want %s", conn, err, want)
		}
	}
}

// Clients that use up all connections do not shut out members.
func TestMembersConnectBeyondTheLimits(t *testing.T) {
	t.Parallel()
	c := newCallers(t, 1, 1, consensus.MemberStatus{RaftAddress: "10.0.0.9:7421"})
	if c.connect("10.0.0.1:1") == nil {
		t.Fatal("refused below the limits")
	}
	again := time.NewTicker(time.Millisecond)
	defer again.Stop()
	for tries := 0; c.connect("10.0.0.9:1") == nil; tries++ { // the first try has the members looked up
		if tries == 10_000 {
			t.Fatal("a member is refused")
		}
		<-again.C
	}
	if c.connect("10.0.0.2:1") != nil {
		t.Error("another caller gets in too")
	}
}

// A node whose clients say nothing gets rid of them.
func TestSilentConnectionsToASecureNodeEnd(t *testing.T) {
	t.Parallel()
	certs := newCertified(t)
	for _, insecure := range []bool{false, true} {
		cfg := single(t)
		cfg.TLS, cfg.Insecure, cfg.HeaderTimeout = certs.node("n1"), insecure, 50*time.Millisecond
		s := start(t, cfg)
		for _, begin := range []string{"", "\x16\x03\x01\x02\x00\x01"} { // the beginning of a handshake
			conn, err := net.Dial("tcp", s.cfg.Listen)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if err := conn.SetDeadline(time.Now().Add(20 * time.Second)); err != nil {
				t.Fatal(err)
			}
			if _, err := io.WriteString(conn, begin); err != nil {
				t.Fatal(err)
			}
			if _, err := io.ReadAll(conn); err != nil && !strings.Contains(err.Error(), "reset") {
				t.Errorf("insecure %v: a connection that begins with %q stays open: %v", insecure, begin, err)
			}
		}
	}
}
