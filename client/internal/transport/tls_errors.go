package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/edri-io/edri/internal/pki"
)

// errExpectsTLS means that the server closed a plain connection because it requires TLS.
var errExpectsTLS = errors.New("the server requires TLS")

// tlsError is a failure to connect because of TLS. Its message gives the cause and how to fix it.
type tlsError struct {
	address string
	err     error
}

func (e *tlsError) Unwrap() error { return e.err }

// lasts reports whether retries will keep failing until somebody changes the configuration.
func (e *tlsError) lasts() bool {
	var plain tls.RecordHeaderError
	var certificate *tls.CertificateVerificationError
	return errors.As(e.err, &plain) || errors.As(e.err, &certificate)
}

func (e *tlsError) Error() string {
	var (
		plain   tls.RecordHeaderError
		unknown x509.UnknownAuthorityError
		name    x509.HostnameError
		invalid x509.CertificateInvalidError
	)
	switch {
	case errors.Is(e.err, errExpectsTLS):
		return fmt.Sprintf("%s requires TLS: use https://, with the folder of your certificates in --tls, EDRI_TLS or client.TLSFolder", e.address)
	case errors.As(e.err, &plain):
		return fmt.Sprintf("%s does not use TLS: use http://, or give the node certificates", e.address)
	case errors.As(e.err, &unknown):
		return fmt.Sprintf("%s has a certificate of an authority that is not trusted here: "+
			"the folder in --tls, EDRI_TLS or client.TLSFolder needs the ca.crt of its cluster", e.address)
	case errors.As(e.err, &name):
		return fmt.Sprintf("%s has a certificate for other hosts, %s: call it by one of these, or renew the certificate with 'edri certs renew --hosts'",
			e.address, strings.Join(pki.Hostnames(name.Certificate), ", "))
	case errors.As(e.err, &invalid) && invalid.Reason == x509.Expired:
		return fmt.Sprintf("%s has a certificate that is valid only from %s to %s: renew it with 'edri certs renew', or set the clock of this machine",
			e.address, invalid.Cert.NotBefore.Format(time.DateTime), invalid.Cert.NotAfter.Format(time.DateTime))
	case isAlert(e.err) && strings.Contains(e.err.Error(), "no application protocol"):
		return fmt.Sprintf("%s does not speak HTTP/2: check the node's URL; %s", e.address, reverseProxyAdvice)
	case isAlert(e.err), errors.Is(e.err, errNotServed):
		return e.address + " " + wantsCertificate + e.err.Error()
	}
	return fmt.Sprintf("%s did not complete the TLS handshake; check that it uses TLS: %v", e.address, e.err)
}

// reverseProxyAdvice is appended to the error for a server without HTTP/2.
const reverseProxyAdvice = "a reverse proxy must pass HTTP/2 on, as nginx does with http2 and grpc_pass"

// errNotServed means that the server closed a TLS connection right after the handshake.
var errNotServed = errors.New("the connection was closed")

// wantsCertificate is part of the error message if a server rejects the client's certificate. It lists all possible
// causes, because the actual cause is not always known.
const wantsCertificate = "wants a certificate that it trusts. This client has none in --tls, EDRI_TLS or client.TLSFolder, " +
	"or one that is expired, revoked or of another authority: "

// RefusalOfTLS returns the TLS error that ended a connection before the server read any call, or nil for other errors.
// It also checks for alerts, because the server rejects a client certificate only after the handshake.
func RefusalOfTLS(err error) error {
	if e, ok := errors.AsType[*tlsError](err); ok {
		return e
	}
	if isAlert(err) && strings.Contains(err.Error(), "certificate") {
		return errors.New("the server " + wantsCertificate + alertOf(err).Error())
	}
	return nil
}

// isAlert reports whether err is a TLS alert from the server.
func isAlert(err error) bool { return alertOf(err) != nil }

// alertOf returns the server's TLS alert in err, or nil. The standard library does not export the alert's type.
func alertOf(err error) error {
	if remote, ok := errors.AsType[*net.OpError](err); ok && remote.Op == "remote error" {
		return remote.Err
	}
	return nil
}
