package client

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/pki"
)

func newAuthority(t *testing.T) *pki.Authority {
	t.Helper()
	a, err := pki.NewAuthority(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// writeFolder makes the folder of a holder, who trusts the authorities, or replaces its files.
func writeFolder(t *testing.T, dir string, kind pki.Kind, by *pki.Authority, trusted ...*pki.Authority) {
	t.Helper()
	pair, err := by.Issue(pki.Holder{Kind: kind, Name: "x"}, []string{"127.0.0.1"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	key, err := pki.EncodeKey(pair.Key)
	if err != nil {
		t.Fatal(err)
	}
	var list []*x509.Certificate
	for _, a := range trusted {
		list = append(list, a.Certificate)
	}
	files := pki.FilesOf(dir, kind)
	for path, text := range map[string][]byte{
		files.CA: pki.EncodeCertificates(list...), files.Cert: pki.EncodeCertificates(pair.Certificate), files.Key: key,
	} {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func tlsFolder(t *testing.T, dir string) func() (*tls.Config, error) {
	t.Helper()
	source, err := TLSFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	return source
}

// port is a fake node's, which speaks TLS, plain text or both.
type port struct {
	net.Listener
	tls            *tls.Config // nil: plain text alone
	plainToo       bool
	plain, secured atomic.Int32 // connections
}

// Accept tells TLS by the first byte.
func (p *port) Accept() (net.Conn, error) {
	for {
		raw, err := p.Listener.Accept()
		if err != nil {
			return nil, err
		}
		conn := &peekedConn{raw, bufio.NewReader(raw)}
		const handshake = 0x16
		first, err := conn.r.Peek(1)
		switch secured := err == nil && first[0] == handshake; {
		case secured && p.tls != nil:
			p.secured.Add(1)
			return tls.Server(conn, p.tls), nil
		case err == nil && !secured && (p.tls == nil || p.plainToo):
			p.plain.Add(1)
			return conn, nil
		}
		_ = raw.Close()
	}
}

type peekedConn struct {
	net.Conn
	r *bufio.Reader
}

func (c *peekedConn) Read(b []byte) (int, error) { return c.r.Read(b) }

// speak makes a node speak TLS with the certificates of a, plain text (a is nil), or both.
func (n *fakeNode) speak(t *testing.T, a *pki.Authority, plainToo bool) *port {
	t.Helper()
	if a == nil {
		return n.speakWith(nil, plainToo)
	}
	return n.speakWith(configOf(t, a, tls.RequireAndVerifyClientCert), plainToo)
}

func configOf(t *testing.T, a *pki.Authority, auth tls.ClientAuthType) *tls.Config {
	t.Helper()
	dir := t.TempDir()
	writeFolder(t, dir, pki.Node, a, a)
	credentials, err := pki.Open(pki.FilesOf(dir, pki.Node), nil)
	if err != nil {
		t.Fatal(err)
	}
	return credentials.ServerConfig(auth, "h2")
}

func (n *fakeNode) speakWith(cfg *tls.Config, plainToo bool) *port {
	p := &port{tls: cfg, plainToo: plainToo}
	n.stop()
	n.wrap = func(l net.Listener) net.Listener { p.Listener = l; return p }
	n.restart()
	return p
}

// A cluster that moves to TLS calls its members http:// until the end.
func TestWithTLSMembersAreCalledByHTTPS(t *testing.T) {
	t.Parallel()
	cluster, a := newFakeCluster(t, 3), newAuthority(t)
	var ports []*port
	for _, n := range cluster.nodes {
		ports = append(ports, n.speak(t, a, true))
	}
	dir := t.TempDir()
	writeFolder(t, dir, pki.Client, a, a)
	cluster.with(func() { cluster.leader = 2 })
	c := cluster.client(t, Config{Servers: []string{strings.TrimPrefix(cluster.nodes[0].url, "http://")}, TLS: tlsFolder(t, dir)})
	mustAppend(t, c, "s", "1")
	cluster.nodes[0].stop()
	cluster.nodes[2].stop()
	cluster.with(func() { cluster.leader = 1 })
	mustAppend(t, c, "s", "2")
	for i, p := range ports {
		if p.plain.Load() != 0 || p.secured.Load() == 0 {
			t.Errorf("node %d has %d connections in plain text and %d by TLS", i, p.plain.Load(), p.secured.Load())
		}
	}
}

func TestAServerThatIsGivenInPlainTextStaysSo(t *testing.T) {
	t.Parallel()
	cluster, a := newFakeCluster(t, 2), newAuthority(t)
	written := cluster.nodes[0].speak(t, nil, true)
	other := cluster.nodes[1].speak(t, a, true)
	dir := t.TempDir()
	writeFolder(t, dir, pki.Client, a, a)
	c := cluster.client(t, Config{Servers: []string{cluster.nodes[0].url}, TLS: tlsFolder(t, dir)})
	mustAppend(t, c, "s", "1")
	cluster.with(func() { cluster.leader = 1 })
	cluster.nodes[0].stop()
	mustAppend(t, c, "s", "2")
	if written.plain.Load() == 0 || other.plain.Load() != 0 || other.secured.Load() == 0 {
		t.Errorf("the given server has %d connections; the other %d in plain text and %d by TLS",
			written.plain.Load(), other.plain.Load(), other.secured.Load())
	}
}

// The leader speaks no TLS yet: the client stays with the node that does.
func TestWithTLSNoMemberIsCalledInPlainText(t *testing.T) {
	t.Parallel()
	cluster, a := newFakeCluster(t, 2), newAuthority(t)
	cluster.nodes[0].speak(t, a, true)
	leading := cluster.nodes[1].speak(t, nil, true)
	cluster.with(func() { cluster.leader = 1 })
	dir := t.TempDir()
	writeFolder(t, dir, pki.Client, a, a)
	c := cluster.client(t, Config{Servers: []string{"https://" + strings.TrimPrefix(cluster.nodes[0].url, "http://")}, TLS: tlsFolder(t, dir)})
	for i := range 3 {
		mustAppend(t, c, "s", name("e", i))
	}
	if n := leading.plain.Load(); n != 0 {
		t.Errorf("%d connections in plain text", n)
	}
}

// A client without certificates goes on as long as the nodes that it was given speak plain text.
func TestWithoutTLSAClientOutlivesMembersThatItCannotCall(t *testing.T) {
	t.Parallel()
	cluster, a := newFakeCluster(t, 2), newAuthority(t)
	given := cluster.nodes[0].url
	for _, n := range cluster.nodes {
		n.speak(t, a, true)
	}
	cluster.with(func() {
		cluster.leader = 1
		for _, n := range cluster.nodes {
			n.url = strings.Replace(n.url, "http://", "https://", 1)
		}
	})
	c := cluster.client(t, Config{Servers: []string{given}})
	for i := range 3 {
		mustAppend(t, c, "s", name("e", i))
	}
}

func TestCertificatesChangeWhileAClientRuns(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cluster, first, second := newFakeCluster(t, 1), newAuthority(t), newAuthority(t)
	cluster.nodes[0].speak(t, first, false)
	dir := t.TempDir()
	writeFolder(t, dir, pki.Client, first, first)
	c := cluster.client(t, Config{Servers: []string{strings.TrimPrefix(cluster.nodes[0].url, "http://")}, TLS: tlsFolder(t, dir)})
	mustAppend(t, c, "s", "1")
	cluster.nodes[0].speak(t, second, false)
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if _, err := c.Append(ctx, "s", event.ExpectAny, testEvent("2")); err == nil {
		t.Fatal("a node of another authority was trusted")
	}
	writeFolder(t, dir, pki.Client, second, second)
	mustAppend(t, c, "s", "3")
}

// Who has a token needs the authority alone.
func TestAFolderMayHaveTheAuthorityAlone(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	dir, first, second := t.TempDir(), newAuthority(t), newAuthority(t)
	cluster := newFakeCluster(t, 1)
	cluster.nodes[0].speakWith(configOf(t, first, tls.NoClientCert), false)
	ca := filepath.Join(dir, pki.AuthorityFile)
	if err := os.WriteFile(ca, pki.EncodeCertificates(first.Certificate), 0o600); err != nil {
		t.Fatal(err)
	}
	source := tlsFolder(t, dir)
	c := cluster.client(t, Config{Servers: []string{strings.TrimPrefix(cluster.nodes[0].url, "http://")}, TLS: source})
	mustAppend(t, c, "s", "1")
	before := authorities(t, source)
	if err := os.WriteFile(ca, pki.EncodeCertificates(first.Certificate, second.Certificate), 0o600); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(3 * time.Minute); authorities(t, source).Equal(before); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the second authority is not read")
		}
	}
}

func authorities(t *testing.T, source func() (*tls.Config, error)) *x509.CertPool {
	t.Helper()
	cfg, err := source()
	if err != nil {
		t.Fatal(err)
	}
	return cfg.RootCAs
}

func TestBadTLSSettingsAreRefused(t *testing.T) {
	t.Parallel()
	if _, err := TLSFolder(t.TempDir()); err == nil {
		t.Error("an empty folder was taken")
	}
	source := func() (*tls.Config, error) { return nil, nil }
	if _, err := New(Config{TLS: source, HTTPClient: http.DefaultClient}); err == nil {
		t.Error("TLS was taken beside an HTTPClient")
	}
}
