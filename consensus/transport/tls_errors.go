package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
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

const (
	// warnInterval is the minimum time between two warnings about one TLS fault. Nodes retry several times per second.
	warnInterval = time.Hour
	// maxTLSFaults is the number of faults that get a warning within warnInterval. It bounds the memory and the log.
	maxTLSFaults = 256
)

// tlsFault identifies the subject of a warning, so that one fault does not hide another.
type tlsFault struct {
	cause string
	peer  string // the address of a node that was called, or the host of a caller, whose port changes with each call
}

// refuse logs and closes a connection whose TLS handshake has failed, or whose first bytes were not accepted.
func (p *Port) refuse(raw net.Conn, err error) {
	remote := raw.RemoteAddr().String()
	host, _, _ := net.SplitHostPort(remote) // callers without a host count as one peer
	log := p.cfg.Logger.Debug
	for _, cause := range []error{errWithoutTLS, errWantsTLS} {
		if errors.Is(err, cause) && p.warns(tlsFault{cause.Error(), host}, time.Now()) {
			log = p.cfg.Logger.Warn
		}
	}
	log("a connection to the raft port was refused", "remote", remote, "error", err)
	p.drop(raw)
}

// warnOfCertificate logs a warning if this node could not verify the certificate of a node that it has called. Unlike a
// refused connection, that is never part of a planned start or stop.
func (p *Port) warnOfCertificate(address string, err error) {
	cause := certificateCause(err)
	if cause != "" && p.warns(tlsFault{cause, address}, time.Now()) {
		p.cfg.Logger.Warn("the certificate of another node was refused", "address", address, "error", err)
	}
}

// certificateCause returns why a certificate was refused, or "" for any other error. The error's own text cannot
// identify the cause, because it may contain the current time.
func certificateCause(err error) string {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return "unknown authority"
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		return fmt.Sprintf("invalid for reason %d", invalid.Reason)
	}
	if errors.Is(err, pki.ErrRevoked) {
		return "revoked"
	}
	return ""
}

// warns reports whether a warning about a fault may be logged now. It allows one warning per fault and warnInterval.
func (p *Port) warns(fault tlsFault, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.warned, func(_ tlsFault, at time.Time) bool { return now.Sub(at) >= warnInterval })
	_, repeated := p.warned[fault]
	if repeated || len(p.warned) >= maxTLSFaults {
		return false
	}
	p.warned[fault] = now
	return true
}

// isPlainNode reports whether a TLS handshake failed because the other side is an edri node that does not use TLS.
func isPlainNode(err error) bool {
	var other tls.RecordHeaderError
	return errors.As(err, &other) && string(other.RecordHeader[:len(preambleMagic)]) == preambleMagic
}
