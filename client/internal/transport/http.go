package transport

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/internal/base/silence"
)

// These timeouts apply to the connections that the client creates itself. A server can disappear without closing
// its connections, if its machine fails or its process is suspended. The client notices that after it has received
// no byte for pingAfter+pingTimeout.
const (
	dialTimeout      = 1 * time.Second
	handshakeTimeout = 5 * time.Second
	pingAfter        = 2 * time.Second
	pingTimeout      = 2 * time.Second
)

// NewHTTPClient returns an HTTP client that gets the certificates for each HTTPS connection from the source callback.
// If source is nil, it uses the system's certificate authorities.
func NewHTTPClient(source func() (*tls.Config, error)) *http.Client {
	protocols := new(http.Protocols)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	dialer := &net.Dialer{Timeout: dialTimeout, KeepAlive: 15 * time.Second}
	refusals := &refusals{}
	transport := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&plainDialer{dialer: dialer, refusals: refusals}).dial,
		DialTLSContext:      (&tlsDialer{dialer, source, refusals}).dial,
		TLSHandshakeTimeout: handshakeTimeout, // applies to connections through a proxy
		IdleConnTimeout:     90 * time.Second,
		Protocols:           protocols,
		HTTP2: &http.HTTP2Config{
			SendPingTimeout: pingAfter,
			PingTimeout:     silence.PingTimeout, // limitSilence detects a dead connection
			// Limit the receive buffer of each stream, and leave the connection's buffer at its default of 1 GiB.
			// Otherwise a Tail whose events nobody reads would fill the connection's buffer and block the results of
			// commits.
			MaxReceiveBufferPerStream: 1 << 20,
		},
	}
	if source != nil {
		// Behind a proxy, net/http would use one fixed TLS configuration instead of the source callback.
		transport.Proxy = nil
	}
	return &http.Client{Transport: &OwnTransport{Transport: transport, refusals: refusals, source: source}}
}

// bulkFrameBytes is the largest HTTP/2 frame on the separate connection for files and tunnels. With the default of 16
// KiB, each frame's system calls take a quarter of a large transfer's processor time.
const bulkFrameBytes = 512 << 10

type bulkKey struct{}

// InBulk returns a context whose calls have a connection of their own, with large frames. Other calls then do not
// wait behind large transfers. On a slow network one frame may take so long that the connection counts as lost, see
// WasSilent.
func InBulk(ctx context.Context) context.Context { return context.WithValue(ctx, bulkKey{}, true) }

// WasSilent reports whether a connection was closed after a timeout while waiting for the next frame or byte.
func WasSilent(err error) bool {
	return strings.Contains(err.Error(), endedBySilence) || strings.Contains(err.Error(), silence.ErrSilent.Error())
}

// limitSilence makes a new connection close if no byte arrives for pingAfter+pingTimeout. A late answer to a ping
// does not close the connection, because on a slow network that answer is queued behind other data.
func limitSilence(conn net.Conn) {
	if secured, ok := conn.(*tls.Conn); ok && secured.ConnectionState().NegotiatedProtocol != "h2" {
		return // HTTP/1 has no pings
	}
	silence.Allow(conn, pingAfter+pingTimeout)
}

// OwnTransport is the client's default HTTP transport. If a server closes a new connection at once, the transport
// adds the reason to the error.
type OwnTransport struct {
	*http.Transport
	refusals *refusals
	source   func() (*tls.Config, error)    // may be nil
	bulk     atomic.Pointer[http.Transport] // the transport for large transfers; nil until a call needs it
}

// of returns the transport for a request. Large transfers, whose context comes from InBulk, get a separate
// transport.
func (t *OwnTransport) of(r *http.Request) *http.Transport {
	if r.Context().Value(bulkKey{}) == nil {
		return t.Transport
	}
	if t.bulk.Load() == nil {
		bulk := t.Clone()
		bulk.HTTP2.MaxReadFrameSize = bulkFrameBytes
		bulk.HTTP2.PingTimeout = pingTimeout
		t.bulk.CompareAndSwap(nil, bulk)
	}
	return t.bulk.Load()
}

// CloseIdleConnections closes the idle connections of both transports.
func (t *OwnTransport) CloseIdleConnections() {
	t.Transport.CloseIdleConnections()
	if bulk := t.bulk.Load(); bulk != nil {
		bulk.CloseIdleConnections()
	}
}

// RoundTrip implements http.RoundTripper.
func (t *OwnTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	var conn net.Conn
	trace := &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
		conn = got.Conn
		if !got.Reused {
			limitSilence(conn)
		}
	}}
	response, err := t.of(r).RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), trace)))
	if err == nil {
		if response.StatusCode == http.StatusUnauthorized && r.Header.Get("Authorization") == "" && t.hasOldCertificate(conn) {
			// The old key was probably revoked. The call had no effect, and can be retried on a new connection.
			_, _ = response.Body.Close(), conn.Close()
			return nil, &unsentError{ErrReplaced}
		}
		return response, nil
	}
	before := strings.HasSuffix(err.Error(), endedBeforeCall)
	if conn != nil && (before || strings.HasSuffix(err.Error(), endedDuringCall)) {
		// Read from the closed connection to learn why it ended. It returns the same error to every reader.
		if _, why := conn.Read(make([]byte, 1)); NeverSent(why) {
			return nil, why
		}
	}
	switch {
	case !before:
		return nil, err
	case r.URL.Scheme == "https":
		return nil, &tlsError{r.URL.Host, errNotServed}
	default:
		return nil, &unsentError{err}
	}
}

// net/http returns these messages instead of the reason why a connection ended. It does not export the errors.
const (
	endedBeforeCall = "client conn could not be established"
	endedDuringCall = "client conn is closed"
	endedBySilence  = "client connection lost"
)
