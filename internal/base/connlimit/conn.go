package connlimit

import (
	"context"
	"net"
	"net/http"
	"net/netip"
)

// Listener returns a port without the connections that are too many.
func (l *Limiter) Listener(port net.Listener) net.Listener { return listener{port, l} }

type listener struct {
	net.Listener
	limiter *Limiter
}

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if conn := l.limiter.Take(conn); conn != nil {
			return conn, nil
		}
	}
}

// slot is a connection's place in the counts.
type slot struct {
	limiter    *Limiter
	descriptor int

	// Guarded by the limiter's mu.
	from   netip.Addr
	closed bool
}

func (s *slot) wrap(conn net.Conn) net.Conn {
	if tcp, ok := conn.(*net.TCPConn); ok {
		return &tcpConn{tcp, s}
	}
	return &otherConn{conn, s}
}

// tcpConn keeps the methods of TCP, which servers use for sendfile, half-closes and direct writes.
type tcpConn struct {
	*net.TCPConn
	slot *slot
}

// Close implements net.Conn.
func (c *tcpConn) Close() error {
	c.slot.limiter.leave(c.slot)
	return c.TCPConn.Close()
}

type otherConn struct {
	net.Conn
	slot *slot
}

// NetConn returns the connection underneath.
func (c *otherConn) NetConn() net.Conn { return c.Conn }

// Close implements net.Conn.
func (c *otherConn) Close() error {
	c.slot.limiter.leave(c.slot)
	return c.Conn.Close()
}

type slotKey struct{}

// ConnContext is for the field of http.Server. Assign needs it.
func ConnContext(ctx context.Context, conn net.Conn) context.Context {
	switch c := conn.(type) {
	case *tcpConn:
		return context.WithValue(ctx, slotKey{}, c.slot)
	case interface{ NetConn() net.Conn }:
		return ConnContext(ctx, c.NetConn())
	}
	return ctx
}

// Assign counts a proxy's connection for the client of a request that will occupy it, such as a WebSocket.
// It returns false if that client has too many connections.
func Assign(r *http.Request) bool {
	s, ok := r.Context().Value(slotKey{}).(*slot)
	if !ok || r.ProtoMajor != 1 { // clients share a proxy's connection of HTTP/2
		return true
	}
	l := s.limiter
	client := l.cfg.Proxies.Caller(r)
	limit := l.move(s, l.keyOf(client))
	if limit == "" {
		return true
	}
	l.refuse(limit, client)
	return false
}
