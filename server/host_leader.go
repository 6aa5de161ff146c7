package server

import (
	"context"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
)

// leaderLook is how often a host looks whether its connections lead to the leader.
const leaderLook = 200 * time.Millisecond

// leaderDialer makes the connections of a host, and closes those to a former leader. Pings notice a frozen
// leader only after 4 s. By then the new leader has given up the worker's runs.
type leaderDialer struct {
	dial   func(ctx context.Context, network, address string) (net.Conn, error)
	self   string // this node's server id
	leader func() (serverID, apiURL string)

	mu    sync.Mutex
	conns map[*memberConn]struct{}
}

// memberConn is an open connection to a member.
type memberConn struct {
	net.Conn
	id     string
	dialer *leaderDialer
}

func (d *leaderDialer) dialMember(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := d.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	id, _, _ := strings.Cut(address, memberDomain)
	c := &memberConn{conn, id, d}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.conns == nil {
		d.conns = map[*memberConn]struct{}{}
	}
	d.conns[c] = struct{}{}
	return c, nil
}

// Close implements net.Conn.
func (c *memberConn) Close() error {
	c.dialer.mu.Lock()
	delete(c.dialer.conns, c)
	c.dialer.mu.Unlock()
	return c.Conn.Close()
}

// watch closes the connections to former leaders until ctx ends.
func (d *leaderDialer) watch(ctx context.Context) {
	for timing.Sleep(ctx, leaderLook) == nil {
		if leader, _ := d.leader(); leader != "" {
			d.close(func(id string) bool { return id != leader && id != d.self })
		}
	}
}

// close closes the connections to some members.
func (d *leaderDialer) close(which func(id string) bool) {
	d.mu.Lock()
	conns := slices.Collect(maps.Keys(d.conns))
	d.mu.Unlock()
	for _, c := range conns {
		if which(c.id) {
			_ = c.SetDeadline(time.Now()) // ends its calls, even if the goodbye of TLS cannot be written
			_ = c.Close()
		}
	}
}
