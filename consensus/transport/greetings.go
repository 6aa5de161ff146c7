package transport

import (
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/edri-io/edri/internal/base/remote"
)

// greetings are the accepted connections that have not shown yet that a node is at the other end.
// There is room for maxGreeting of them. One more takes the place of another, of the address that
// has most: so nobody keeps out the nodes at other addresses. Of that address the oldest goes,
// since nodes say at once who they are.
type greetings struct {
	mu   sync.Mutex
	list []greeted // oldest first
}

type greeted struct {
	conn net.Conn
	from netip.Addr
}

// enter adds a connection, and closes the one whose place it takes.
func (g *greetings) enter(conn net.Conn) {
	from := remote.Network(remote.Address(conn.RemoteAddr().String()))
	g.mu.Lock()
	defer g.mu.Unlock()
	g.list = append(g.list, greeted{conn, from})
	if len(g.list) <= maxGreeting {
		return
	}
	count := map[netip.Addr]int{}
	most := 0
	for _, c := range g.list {
		count[c.from]++
		most = max(most, count[c.from])
	}
	oldest := slices.IndexFunc(g.list, func(c greeted) bool { return count[c.from] == most })
	_ = g.list[oldest].conn.Close() // whoever reads it gives it up
	g.list = slices.Delete(g.list, oldest, oldest+1)
}

// leave removes a connection, if it is still there.
func (g *greetings) leave(conn net.Conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.list = slices.DeleteFunc(g.list, func(c greeted) bool { return c.conn == conn })
}
