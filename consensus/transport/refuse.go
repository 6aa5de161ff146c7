package transport

import (
	"crypto/tls"
	"errors"
	"net"
	"time"
)

// A node with TLS and a node without TLS cannot connect, and cannot tell each other why. These errors explain the
// cause in the log.
var (
	errWithoutTLS = errors.New("a node calls without TLS: it needs certificates, by its setting tls")
	errWantsTLS   = errors.New("another node calls by TLS: this one needs certificates too, by its setting tls")
)

// warnInterval is the minimum time between warnings about a TLS mismatch. Nodes retry several times per second.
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

// warns reports whether a warning about a TLS mismatch may be logged now. It allows one warning per warnInterval.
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
