package pki

import (
	"crypto/sha256"
	"crypto/tls"
	"sync"
)

// Connections are open connections whose other side has shown a certificate, so that they can
// be closed when its key is revoked. The zero value is ready; it is safe for concurrent use.
type Connections struct {
	mu   sync.Mutex
	open map[*tls.Conn][sha256.Size]byte // the key of the other side
}

// Add notes a connection after its handshake. Adding it twice is fine.
func (c *Connections) Add(conn *tls.Conn) {
	c.mu.Lock()
	_, known := c.open[conn]
	c.mu.Unlock()
	if known {
		return
	}
	shown := conn.ConnectionState().PeerCertificates
	if len(shown) == 0 {
		return
	}
	key := KeyHash(shown[0])
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		c.open = map[*tls.Conn][sha256.Size]byte{}
	}
	c.open[conn] = key
}

// Remove forgets a connection that is closed.
func (c *Connections) Remove(conn *tls.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.open, conn)
}

// EndRevoked closes the connections of revoked keys, and returns how many.
func (c *Connections) EndRevoked(by *Credentials) int {
	var list []*tls.Conn
	c.mu.Lock()
	for conn, key := range c.open {
		if by.Revoked(key) {
			list = append(list, conn)
			delete(c.open, conn)
		}
	}
	c.mu.Unlock()
	for _, conn := range list {
		_ = conn.NetConn().Close() // without an alert, for which a peer that reads nothing would be waited for
	}
	return len(list)
}
