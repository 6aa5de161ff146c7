package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"sync"
	"sync/atomic"
	"time"
)

// refusals are the servers with which no connection comes about until a person changes
// something, such as one with a certificate for other hosts.
type refusals struct {
	mu   sync.Mutex
	last map[string]bool // by the base URLs of servers, always with a port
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

// of reports whether a server refused the last connection.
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

// tlsDialer connects by TLS, with the certificates of the moment.
type tlsDialer struct {
	dialer   *net.Dialer
	source   func() (*tls.Config, error) // nil: the system's authorities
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
	conn := tls.Client(&quietWriter{Conn: raw}, cfg)
	if err := conn.HandshakeContext(within); err != nil {
		_ = raw.Close()
		if ctx.Err() != nil {
			return nil, err // nobody waits for it any more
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
	if cfg.ServerName == "" {
		cfg.ServerName = host
	}
	cfg.NextProtos = []string{"h2"}
	return cfg, nil
}

// quietWriter is a connection whose writes never fail, so that its reader says why it has ended.
// Only the reader can learn that the server refused this client's certificate. And net/http gives
// the error of a read to all calls on the connection, but that of a write to only one.
type quietWriter struct {
	net.Conn
	broken atomic.Bool // a write has failed, so no later one may arrive
}

// hearItOut is how long the reader may go on after a write has failed.
const hearItOut = time.Second

// Write implements net.Conn.
func (c *quietWriter) Write(b []byte) (int, error) {
	if c.broken.Load() {
		return len(b), nil
	}
	if _, err := c.Conn.Write(b); err != nil {
		c.broken.Store(true)
		_ = c.SetReadDeadline(time.Now().Add(hearItOut)) // fails only if it is closed
	}
	return len(b), nil
}

// plainDialer connects without TLS. A server that ends such a connection without a word may
// expect TLS: then the dialer finds out, so that the error says so.
type plainDialer struct {
	dialer   *net.Dialer
	refusals *refusals

	mu    sync.Mutex
	asked time.Time // when a server was asked last
}

// askInterval is how seldom servers are asked: they may end connections because they are busy.
const askInterval = time.Second

func (d *plainDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := d.dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &plainConn{Conn: &quietWriter{Conn: conn}, dialer: d, address: address}, nil
}

// speaksTLS asks a server by the beginning of a handshake.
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
	defer conn.Close() // it was only a question
	if err := conn.SetDeadline(time.Now().Add(dialTimeout)); err != nil {
		return false
	}
	// No name fits this one, and nothing is sent: any certificate is an answer.
	err = tls.Client(conn, &tls.Config{MinVersion: tls.VersionTLS12, ServerName: "edri.invalid"}).Handshake()
	unverified := (*tls.CertificateVerificationError)(nil)
	secured := err == nil || errors.As(err, &unverified) || isAlert(err)
	d.refusals.note("http", address, secured)
	return secured
}

// plainConn is a connection without TLS.
type plainConn struct {
	net.Conn
	dialer  *plainDialer
	address string
	heard   atomic.Bool // something of the server
	refused atomic.Bool // by a server that speaks TLS
}

// Read implements net.Conn.
func (c *plainConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && !c.heard.Load() {
		c.heard.Store(true)
		c.dialer.refusals.note("http", c.address, false)
	}
	return n, c.why(err)
}

// why returns the error of a connection. A server of HTTP/2 speaks before it reads a call, so
// that one which was never heard has none.
func (c *plainConn) why(err error) error {
	if err != nil && !c.heard.Load() && !errors.Is(err, net.ErrClosed) && c.dialer.speaksTLS(c.address) {
		c.refused.Store(true)
	}
	if c.refused.Load() {
		return &tlsError{c.address, errExpectsTLS}
	}
	return err
}
