package connector

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/secrets"
	"github.com/edri-io/edri/internal/base/silence"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router/links"
)

const (
	// These timeouts are longer than a client's, because a link may have high latency and low bandwidth.
	dialWithin = 10 * time.Second
	pingAfter  = 3 * time.Second
	// deadAfter is how long all connections of a link may receive nothing before they are closed.
	deadAfter = 13 * time.Second
	// frameBytes keeps HTTP/2 frames short. A receiver confirms only whole frames, and the sender has no other sign
	// that the receiver is alive.
	frameBytes = 16 << 10

	// epochHeader must match the header in package api. It makes a node of another cluster or epoch reject the call.
	epochHeader = "Edri-Link-Epoch"
	// anyServer is the placeholder URL that a link's HTTP clients call. The transport (line.RoundTrip) replaces it with
	// one of the link's addresses. No real host has this name (RFC 6761).
	anyServer = "http://link.invalid"
)

// line is the HTTP transport of a link. It is replaced when the link's definition changes.
//
// It ignores the host in a request's URL, and always calls one of the link's configured addresses. An address that the
// other cluster advertises may be unreachable from this network, or may lead to a different host.
type line struct {
	link    *links.Link
	maker   consensus.Caller
	secrets secrets.Dir
	token   func() (string, error) // nil if the link has no token
	// Each direction has its own connection, so that status messages and results do not wait behind batches of events.
	calls, pulls, pushes transport
	dialer               func(ctx context.Context, network, address string) (net.Conn, error)
	conns                *silence.Group
	// This flag is true if the connections copy events, and false if they forward requests. The other cluster tolerates
	// a longer silence on connections that copy. It must notice sooner if a member that forwards requests is lost.
	copies bool
	http   *http.Client
	at     atomic.Uint32 // the index of the current address, modulo the number of addresses
	cfg    *Config
	// peerChecked is true if checkPeerLevel need not ask again. A feature level never goes down.
	peerChecked atomic.Bool
}

// transport is an *http.Transport, except in tests.
type transport interface {
	http.RoundTripper
	CloseIdleConnections()
}

// dial returns the transport for a link. It connects on first use. The caller must close it.
func (c *Connector) dial(l *links.Link) *line {
	n := &line{link: l, maker: c.maker(l), secrets: secrets.Dir(c.cfg.Secrets), cfg: &c.cfg}
	if l.Config.Token != "" {
		n.token = n.secrets.Reader(l.Config.Token)
	}
	n.dialer = (&net.Dialer{Timeout: dialWithin}).DialContext
	n.conns = &silence.Group{All: deadAfter, One: silence.OfLink}
	n.calls, n.pulls, n.pushes = c.newTransport(n), c.newTransport(n), c.newTransport(n)
	n.http = &http.Client{Transport: n, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return n
}

func (n *line) newTransport() transport {
	protocols := new(http.Protocols)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	// Set no IdleConnTimeout. With it, net/http opens a second connection while the first is busy, and a failure to
	// connect would stop the copying.
	return &http.Transport{
		Protocols: protocols, DialContext: n.connect, DialTLSContext: n.connectTLS, DisableCompression: true,
		HTTP2: &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: silence.PingTimeout, MaxReadFrameSize: frameBytes, MaxReceiveBufferPerStream: 1 << 20},
	}
}

func (n *line) connect(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := n.dialer(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return n.conns.Add(conn), nil
}

func (n *line) connectTLS(ctx context.Context, network, address string) (net.Conn, error) {
	config, err := n.tlsConfig()
	if err != nil {
		return nil, err
	}
	if config.ServerName, _, err = net.SplitHostPort(address); err != nil {
		return nil, err
	}
	raw, err := n.connect(ctx, network, address)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close() // The handshake's error is more useful than an error from Close.
		return nil, err
	}
	return conn, nil
}

// transportOf returns the transport for a call.
func (n *line) transportOf(r *http.Request) transport {
	switch r.URL.Path {
	case rpcnames.LinksPullProcedure:
		return n.pulls
	case rpcnames.LinksPushProcedure:
		return n.pushes
	}
	return n.calls
}

// client returns a client of the other cluster, which uses n's connections. Close the client before you close n.
func (n *line) client() (*client.Client, error) {
	return client.New(client.Config{Servers: []string{anyServer}, HTTPClient: n.http, Logger: n.cfg.Logger, AllowOlderNodes: true})
}

// close closes all connections, even if they are still sending the batches of a canceled call.
func (n *line) close() {
	for _, t := range []transport{n.calls, n.pulls, n.pushes} {
		t.CloseIdleConnections()
	}
	n.conns.Close()
}

func (n *line) addressAt(at uint32) string {
	return n.link.Config.To[int(at%uint32(len(n.link.Config.To)))]
}

// RoundTrip implements http.RoundTripper.
func (n *line) RoundTrip(r *http.Request) (*http.Response, error) {
	at := n.at.Load()
	out, err := n.prepare(r, at)
	if err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // A RoundTripper must close the body, even on errors.
		}
		return nil, err
	}
	response, err := n.transportOf(r).RoundTrip(out)
	if err != nil && r.Context().Err() == nil || err == nil && response.StatusCode >= http.StatusBadGateway {
		n.nextAddress(at)
	}
	return response, err
}

// nextAddress switches to the next address, unless another call has already done so.
func (n *line) nextAddress(at uint32) { n.at.CompareAndSwap(at, at+1) }

func (n *line) prepare(r *http.Request, at uint32) (*http.Request, error) {
	if err := needs(n.maker, usesSecrets(&n.link.Config)...); err != nil {
		return nil, err
	}
	base, err := baseURL(n.addressAt(at), &n.link.Config)
	if err != nil {
		return nil, err
	}
	procedure := r.URL.Path[max(strings.LastIndex(r.URL.Path, "/edri.v1."), 0):]
	r = r.Clone(r.Context())
	r.URL, r.Host = &url.URL{Scheme: base.Scheme, Host: base.Host, Path: base.Path + procedure, RawQuery: r.URL.RawQuery}, ""
	if procedure != rpcnames.LinksGreetProcedure {
		r.Header.Set(epochHeader, n.link.Peer.Current().String())
	}
	if n.copies {
		r.Header.Set(silence.LinkHeader, "true")
	}
	if n.token != nil {
		token, err := n.token()
		if err != nil {
			return nil, errSecret(err)
		}
		if encryption.IsKey(token) {
			return nil, event.Errorf(event.CodeInvalid, "secret %s is an encryption key, which a node never sends; name a secret with a token", n.link.Config.Token)
		}
		if strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return nil, event.Errorf(event.CodeInvalid, "secret %s has more than a token; write only the token into it", n.link.Config.Token)
		}
		r.Header.Set("Authorization", "Bearer "+token)
	}
	if r.Body != nil && r.Body != http.NoBody {
		r.Body = shortReads{r.Body}
	}
	return r, nil
}

// shortReads limits each read of a request body to frameBytes, so that net/http writes short HTTP/2 frames.
type shortReads struct{ io.ReadCloser }

func (s shortReads) Read(p []byte) (int, error) {
	return s.ReadCloser.Read(p[:min(len(p), frameBytes)])
}

func errSecret(err error) error { return event.Errorf(event.CodeInvalid, "%v", err) }

// tlsConfig reads the certificates for a new connection.
func (n *line) tlsConfig() (*tls.Config, error) {
	config, names := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2"}}, &n.link.Config
	if names.CA != "" {
		authorities, err := n.secrets.Read(names.CA)
		if err != nil {
			return nil, errSecret(err)
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM([]byte(authorities)) {
			return nil, event.Errorf(event.CodeInvalid, "secret %s has no certificate in PEM", names.CA)
		}
	}
	if names.Cert == "" {
		return config, nil
	}
	cert, err := n.secrets.Read(names.Cert)
	if err != nil {
		return nil, errSecret(err)
	}
	key, err := n.secrets.Read(names.Key)
	if err != nil {
		return nil, errSecret(err)
	}
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "secrets %s and %s: %v", names.Cert, names.Key, err)
	}
	config.Certificates = []tls.Certificate{pair}
	return config, nil
}
