package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"time"

	"github.com/edri-io/edri/internal/pki"
)

// A node with TLS and a node without TLS cannot connect, and cannot tell each other why. These errors explain the
// cause in the log.
var (
	errWithoutTLS = errors.New("a node calls without TLS: it needs certificates, by its setting tls")
	errWantsTLS   = errors.New("another node calls by TLS: this one needs certificates too, by its setting tls")
)

// warnInterval is the minimum time between warnings about the TLS settings of nodes. Nodes retry several times per second.
const warnInterval = time.Hour

// refuse logs and closes a connection whose TLS handshake has failed, or whose first bytes were not accepted.
func (p *Port) refuse(raw net.Conn, err error) {
	log := p.cfg.Logger.Debug
	if (errors.Is(err, errWithoutTLS) || errors.Is(err, errWantsTLS)) && p.warns(time.Now()) {
		log = p.cfg.Logger.Warn
	}
	log("a connection to the raft port was refused", "remote", raw.RemoteAddr().String(), "error", err)
	p.drop(raw)
}

// warnOfCertificate logs a warning if this node could not verify the certificate of a node that it has called. Unlike a
// refused connection, that is never part of a planned start or stop.
func (p *Port) warnOfCertificate(address string, err error) {
	_, unknown := errors.AsType[x509.UnknownAuthorityError](err)
	_, invalid := errors.AsType[x509.CertificateInvalidError](err)
	if (unknown || invalid || errors.Is(err, pki.ErrRevoked)) && p.warns(time.Now()) {
		p.cfg.Logger.Warn("the certificate of another node was refused", "address", address, "error", err)
	}
}

// warns reports whether a warning about TLS may be logged now. It allows one warning per warnInterval.
func (p *Port) warns(now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.warned.IsZero() && now.Sub(p.warned) < warnInterval {
		return false
	}
	p.warned = now
	return true
}

// isPlainNode reports whether a TLS handshake failed because the other side is an edri node that does not use TLS.
func isPlainNode(err error) bool {
	var other tls.RecordHeaderError
	return errors.As(err, &other) && string(other.RecordHeader[:len(preambleMagic)]) == preambleMagic
}
