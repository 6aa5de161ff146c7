package transport

import (
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/edri-io/edri/internal/base/remote"
)

// greetings holds up to maxGreeting accepted connections that have not yet identified themselves as nodes.
//
// If the list is full, the address with the most connections loses one of them. So one address cannot lock out the
// nodes at other addresses. That address loses its oldest connection, because real nodes identify themselves
// immediately.
type greetings struct {
	mu   sync.Mutex
	list []greeted // oldest first
}

type greeted struct {
	conn net.Conn
	from netip.Addr
}

// enter adds a connection. If the list is full, it closes and removes another connection.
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
	_ = g.list[oldest].conn.Close() // the goroutine that reads the connection then cleans up
	g.list = slices.Delete(g.list, oldest, oldest+1)
}

// leave removes a connection, if it is still there.
func (g *greetings) leave(conn net.Conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.list = slices.DeleteFunc(g.list, func(c greeted) bool { return c.conn == conn })
}
