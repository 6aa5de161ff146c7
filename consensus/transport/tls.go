package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/pki"
)

// Security configures mutual TLS 1.3 for the connections between nodes. The handshake completes before any decoder
// reads from a connection. A nil *Security disables TLS.
type Security struct {
	Credentials *pki.Credentials // this node's credentials
	// If AnyHolder is true, the port also accepts a certificate that does not name its holder, provided that the
	// certificate authority has signed it. Otherwise a certificate must name the node that presents it.
	AnyHolder bool
	// If Plain is true, the port also accepts connections without TLS, and connects without TLS to nodes that do not
	// support it. Use it while a cluster switches to or from TLS.
	Plain bool
}

// revokedInterval is how long a connection may outlive the revocation of its key.
const revokedInterval = time.Second

var errNoNode = errors.New("the certificate is not a node's")

// secureAccepted adds TLS to an incoming connection, if TLS is configured. The connection must already have a deadline.
func (p *Port) secureAccepted(raw net.Conn) (net.Conn, error) {
	s := p.cfg.Security
	if s == nil {
		return raw, nil
	}
	if s.Plain {
		begun, secured, err := pki.BeginsTLS(raw)
		if err != nil || !secured {
			return begun, err
		}
		raw = begun
	}
	conn, err := p.handshake(tls.Server(raw, s.Credentials.PeerConfig()))
	if isPlainNode(err) {
		err = errWithoutTLS
	}
	return conn, err
}

// secureDialled adds TLS to an outgoing connection, if TLS is configured. The connection must already have a deadline.
func (p *Port) secureDialled(raw net.Conn) (net.Conn, error) {
	if p.cfg.Security == nil {
		return raw, nil
	}
	return p.handshake(tls.Client(raw, p.cfg.Security.Credentials.PeerConfig()))
}

func (p *Port) handshake(conn *tls.Conn) (net.Conn, error) {
	if err := conn.HandshakeContext(context.Background()); err != nil { // conn already has a deadline
		return nil, fmt.Errorf("secure connection: %w", err)
	}
	p.secured.Add(conn)
	return securedConn{conn, p}, nil
}

// securedConn is a TLS connection. The port tracks it until it is closed.
type securedConn struct {
	*tls.Conn
	port *Port
}

// Close implements net.Conn. It sends no TLS close alert, because that would block if the peer is not reading. The
// alert is not needed to detect truncation, because every message between nodes has a known length.
func (c securedConn) Close() error {
	c.port.secured.Remove(c.Conn)
	return c.NetConn().Close()
}

// speaksPlain reports whether to dial a node again without TLS. Security.Plain must allow that, and err must show that
// the node hung up, as a node without TLS would.
func (s *Security) speaksPlain(err error) bool {
	return s != nil && s.Plain && (errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE))
}

// checkNode checks that the peer's certificate belongs to the node with the given server id. An empty id matches
// any node. A connection without TLS cannot be checked, and always passes.
func (s *Security) checkNode(conn net.Conn, id raft.ServerID) error {
	secured, ok := conn.(securedConn)
	if !ok {
		return nil
	}
	holder, named := pki.HolderOf(secured.ConnectionState().PeerCertificates[0])
	switch {
	case !named && s.AnyHolder:
		return nil
	case !named || holder.Kind != pki.Node:
		return errNoNode
	case id != "" && holder.Name != nodeName(id):
		return fmt.Errorf("%w: it names %s, this is %s", errNoNode, holder, id)
	}
	return nil
}

// nodeName returns the name in a server id.
func nodeName(id raft.ServerID) string {
	if dot := strings.LastIndexByte(string(id), '.'); dot >= 0 {
		return string(id[:dot])
	}
	return string(id)
}

// endRevoked closes each open connection whose peer uses a key that has since been revoked.
func (p *Port) endRevoked() {
	ticker := time.NewTicker(revokedInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-p.lifetime.Done():
			return
		}
		if n := p.secured.EndRevoked(p.cfg.Security.Credentials); n > 0 {
			p.cfg.Logger.Warn("connections of revoked certificates were closed", "connections", n)
		}
	}
}
