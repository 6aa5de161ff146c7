package pki

import (
	"fmt"
	"io"
	"net"
)

// RecordOfTLS is the first byte of a TLS connection. The protocols of a node begin with letters.
const RecordOfTLS = 0x16

// BeginsTLS reads the first byte of an accepted connection and reports whether it is one of
// TLS. The connection that it returns reads that byte again.
func BeginsTLS(conn net.Conn) (begun net.Conn, secured bool, err error) {
	b := &begunConn{Conn: conn}
	if _, err := io.ReadFull(conn, b.first[:]); err != nil {
		return nil, false, fmt.Errorf("read the first byte: %w", err)
	}
	return b, b.first[0] == RecordOfTLS, nil
}

type begunConn struct {
	net.Conn
	first [1]byte
	given bool
}

// NetConn returns the connection underneath.
func (c *begunConn) NetConn() net.Conn { return c.Conn }

// Read implements net.Conn.
func (c *begunConn) Read(b []byte) (int, error) {
	if c.given || len(b) == 0 {
		return c.Conn.Read(b)
	}
	c.given = true
	return copy(b, c.first[:]), nil
}
