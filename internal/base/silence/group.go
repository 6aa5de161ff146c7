package silence

import (
	"net"
	"slices"
	"sync"
	"time"
)

// Group has the connections that share a line. If all of them are silent, the line is dead. If only one is
// silent, it has probably lost packets, and deserves more time.
type Group struct {
	// All limits the silence of all connections together, and One that of a single connection.
	All, One time.Duration

	mu    sync.Mutex
	conns []*Conn
}

// Add returns the connection as a member of the group.
func (g *Group) Add(conn net.Conn) net.Conn {
	c := &Conn{Conn: conn, group: g, opened: time.Now()}
	g.mu.Lock()
	g.conns = append(g.conns, c)
	g.mu.Unlock()
	c.watch(g.One)
	return c
}

// Close closes the present connections. The group may get new ones.
func (g *Group) Close() {
	g.mu.Lock()
	conns := g.conns
	g.conns = nil
	g.mu.Unlock()
	for _, c := range conns {
		_ = c.Close() // nobody uses it any more
	}
}

func (g *Group) remove(c *Conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.conns = slices.DeleteFunc(g.conns, func(other *Conn) bool { return other == c })
}

// due returns when the line is dead, unless a byte arrives.
func (g *Group) due() time.Time {
	g.mu.Lock()
	defer g.mu.Unlock()
	var last time.Time
	for _, c := range g.conns {
		if heard := c.lastHeard(); heard.After(last) {
			last = heard
		}
	}
	return last.Add(g.All)
}
