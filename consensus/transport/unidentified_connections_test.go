package transport

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// callerAt is a connection from an address.
type callerAt struct {
	net.Conn
	address net.Addr
}

func (c callerAt) RemoteAddr() net.Addr { return c.address }

// greetedFrom returns the other end of a connection that has entered.
func (g *greetings) greetedFrom(t *testing.T, address string) net.Conn {
	t.Helper()
	from, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	ours, theirs := net.Pipe()
	t.Cleanup(func() { _ = ours.Close() })
	g.enter(callerAt{theirs, from})
	return ours
}

func isClosed(t *testing.T, conn net.Conn) bool {
	t.Helper()
	if err := conn.SetReadDeadline(time.Now().Add(time.Millisecond)); err != nil {
		return true // the other end is closed
	}
	_, err := conn.Read(make([]byte, 1))
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

func TestSilentConnectionsTakeTheirOwnPlaces(t *testing.T) {
	t.Parallel()
	var g greetings
	node := g.greetedFrom(t, "10.0.0.1:1")
	first := g.greetedFrom(t, "10.0.0.9:1")
	second := g.greetedFrom(t, "10.0.0.9:2")
	for port := range maxGreeting - 2 {
		g.greetedFrom(t, fmt.Sprintf("10.0.0.9:%d", port+3))
	}
	if isClosed(t, node) || !isClosed(t, first) || isClosed(t, second) {
		t.Error("one more connection did not take the place of the oldest from its own address")
	}
	if len(g.list) != maxGreeting {
		t.Errorf("%d connections are there, want %d", len(g.list), maxGreeting)
	}
}

// Strangers that open connections without end do not keep nodes out, even from the same address.
func TestANodeGetsInAmongStrangers(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	called := openPort(t, Config{ID: "n1.a", Security: a.node(t, "n1"), Serve: func(_ raft.ServerID, _ byte, _ []byte, reply func([]byte)) { reply(nil) }})
	caller := openPort(t, Config{ID: "n2.b", Security: a.node(t, "n2"), Resolve: to(called)})
	for i := range 2 * maxGreeting {
		conn := dialRaw(t, called)
		if i%2 == 0 {
			if _, err := io.WriteString(conn, "\x16\x03\x01"); err != nil { // the beginning of a handshake
				t.Fatal(err)
			}
		}
	}
	if _, err := call(caller, "n1.a", 1, nil); err != nil {
		t.Errorf("a node is kept out: %v", err)
	}
}
