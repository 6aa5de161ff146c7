package transport

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/internal/base/silence"
)

// refusals records the servers that the client cannot connect to until a person changes something, such as
// a certificate for the wrong host.
type refusals struct {
	mu   sync.Mutex
	last map[string]bool // the key is the server's base URL, which always includes a port
}

func (r *refusals) note(scheme, address string, refused bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !refused {
		delete(r.last, scheme+"://"+address)
		return
	}
	if r.last == nil {
		r.last = map[string]bool{}
	}
	r.last[scheme+"://"+address] = true
}

// of reports whether the last connection to a server failed for a reason that a person must fix.
func (r *refusals) of(server string) bool {
	u, err := url.Parse(server)
	if err != nil {
		return false
	}
	port := u.Port()
	if port == "" {
		port = map[string]string{"http": "80", "https": "443"}[u.Scheme]
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.last[u.Scheme+"://"+net.JoinHostPort(u.Hostname(), port)]
}

// tlsDialer connects by TLS, and loads the current certificates for each connection.
type tlsDialer struct {
	dialer   *net.Dialer
	source   func() (*tls.Config, error) // if nil, the system's certificate authorities are used
	refusals *refusals
}

func (d *tlsDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	cfg, err := d.config(address)
	if err != nil {
		return nil, err
	}
	raw, err := d.dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	within, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn := tls.Client(silence.Wrap(&quietWriter{Conn: &certifiedConn{raw, certificateOf(cfg)}}), cfg)
	if err := conn.HandshakeContext(within); err != nil {
		_ = raw.Close()
		if ctx.Err() != nil {
			return nil, err // the caller cancelled the dial, so this is not a refusal
		}
		refusal := &tlsError{address, err}
		d.refusals.note("https", address, refusal.lasts())
		return nil, refusal
	}
	d.refusals.note("https", address, false)
	return conn, nil
}

func (d *tlsDialer) config(address string) (*tls.Config, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if d.source != nil {
		given, err := d.source()
		if err != nil {
			return nil, fmt.Errorf("get certificates: %w", err)
		}
		if given != nil {
			cfg = given.Clone()
		}
	}
	cfg.ServerName = cmp.Or(cfg.ServerName, host)
	cfg.NextProtos = []string{"h2"}
	return cfg, nil
}

// quietWriter is a connection that hides write errors, so that a read reports why the connection ended. Only a read
// can show that the server refused this client's certificate. Also, net/http passes a read error to all calls on
// the connection, but a write error to only one call.
type quietWriter struct {
	net.Conn
	broken atomic.Bool // a write has failed, so all later writes must be dropped
}

// hearItOut is how long a connection stays readable after a write has failed, so that a read can report the cause.
const hearItOut = time.Second

// Write implements net.Conn.
func (c *quietWriter) Write(b []byte) (int, error) {
	if c.broken.Load() {
		return len(b), nil
	}
	if _, err := c.Conn.Write(b); err != nil {
		c.broken.Store(true)
		_ = c.SetReadDeadline(time.Now().Add(hearItOut)) // fails only if the connection is closed
	}
	return len(b), nil
}

// plainDialer connects without TLS. If a server closes the connection without sending anything, it may expect TLS.
// The dialer checks for that, so that the error can name the cause.
type plainDialer struct {
	dialer   *net.Dialer
	refusals *refusals

	mu    sync.Mutex
	asked time.Time // when the dialer last checked a server for TLS
}

// askInterval is the least time between two checks for TLS. A server may also close connections because it
// is busy.
const askInterval = time.Second

func (d *plainDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := d.dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return silence.Wrap(&plainConn{Conn: &quietWriter{Conn: conn}, dialer: d, address: address}), nil
}

// speaksTLS starts a handshake to find out whether a server expects TLS.
func (d *plainDialer) speaksTLS(address string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if known := d.refusals.of("http://" + address); known || time.Since(d.asked) < askInterval {
		return known
	}
	d.asked = time.Now()
	conn, err := d.dialer.Dial("tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close() // the connection is only used for this check
	if err := conn.SetDeadline(time.Now().Add(dialTimeout)); err != nil {
		return false
	}
	// No certificate matches this name, so no data is sent. Any certificate proves that the server uses TLS.
	err = tls.Client(conn, &tls.Config{MinVersion: tls.VersionTLS12, ServerName: "edri.invalid"}).Handshake()
	unverified := (*tls.CertificateVerificationError)(nil)
	secured := err == nil || errors.As(err, &unverified) || isAlert(err)
	d.refusals.note("http", address, secured)
	return secured
}

// plainConn is a connection without TLS. An HTTP/2 server sends its first frame before it reads a call. So a server
// that sends nothing, or answers in another protocol, has not received any call.
type plainConn struct {
	net.Conn
	dialer  *plainDialer
	address string
	http2   atomic.Bool // the client has begun with HTTP/2, and has not asked a proxy for a tunnel

	mu      sync.Mutex
	heard   bool  // at least one byte has arrived from the server
	refusal error // why the server received no call; every later Read returns this error too
}

// Write implements net.Conn.
func (c *plainConn) Write(b []byte) (int, error) {
	if !c.http2.Load() && bytes.HasPrefix(b, []byte("PRI * HTTP/2.0")) {
		c.http2.Store(true)
	}
	return c.Conn.Write(b)
}

// Read implements net.Conn.
func (c *plainConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.heard && c.refusal == nil {
		c.heard, c.refusal = n > 0, c.judge(b[:n], err)
	}
	if c.refusal != nil {
		return 0, c.refusal
	}
	return n, err
}

// judge checks the result of the first read. It returns an error if the server expects another protocol.
func (c *plainConn) judge(said []byte, err error) error {
	switch {
	case len(said) > 0:
		c.dialer.refusals.note("http", c.address, false)
		if c.http2.Load() && said[0] != 0 { // HTTP/2 starts with a small frame length, whose first byte is 0
			return &unsentError{fmt.Errorf("%s does not speak HTTP/2 without TLS: check the node's URL; "+
				"if this is the proxy in HTTP_PROXY, add the nodes to NO_PROXY; %s", c.address, reverseProxyAdvice)}
		}
	case err != nil && !errors.Is(err, net.ErrClosed) && c.dialer.speaksTLS(c.address):
		return &tlsError{c.address, errExpectsTLS}
	}
	return nil
}
