package transport

import (
	"bytes"
	"crypto/tls"
	"errors"
	"net"
)

// ErrReplaced is the error of a call that was refused on a connection with the client's previous certificate.
var ErrReplaced = errors.New("the server refused the previous certificate; the next connection uses the new certificate")

// certifiedAddr is the local address of a TLS connection, with the client's certificate. The address carries the
// certificate because net/http needs a bare *tls.Conn, which does not report its own certificate.
type certifiedAddr struct {
	net.Addr
	certificate []byte
}

// certifiedConn is a connection whose local address is a certifiedAddr.
type certifiedConn struct {
	net.Conn
	certificate []byte
}

func (c *certifiedConn) LocalAddr() net.Addr {
	return &certifiedAddr{c.Conn.LocalAddr(), c.certificate}
}

// certificateOf returns the client's certificate, or nil if it has none.
func certificateOf(cfg *tls.Config) []byte {
	if cfg == nil || len(cfg.Certificates) == 0 || len(cfg.Certificates[0].Certificate) == 0 {
		return nil
	}
	return cfg.Certificates[0].Certificate[0]
}

// hasOldCertificate reports whether the client's certificate has been replaced since it opened a connection.
func (t *OwnTransport) hasOldCertificate(conn net.Conn) bool {
	if t.source == nil || conn == nil {
		return false
	}
	local, ok := conn.LocalAddr().(*certifiedAddr)
	if !ok {
		return false
	}
	cfg, err := t.source()
	return err == nil && !bytes.Equal(certificateOf(cfg), local.certificate)
}
