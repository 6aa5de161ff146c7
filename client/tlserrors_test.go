package client

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/pki"
)

// Each error says what to do, and that no call had an effect.
func TestErrorsOfTLSSayWhatToDo(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ours, theirs := newAuthority(t), newAuthority(t)
	folder := func(by *pki.Authority) Config {
		dir := t.TempDir()
		writeFolder(t, dir, pki.Client, by, ours)
		return Config{TLS: tlsFolder(t, dir)}
	}
	alone := t.TempDir()
	if err := os.WriteFile(filepath.Join(alone, pki.AuthorityFile), pki.EncodeCertificates(ours.Certificate), 0o600); err != nil {
		t.Fatal(err)
	}
	secured := newFakeCluster(t, 1).nodes[0]
	secured.speak(t, ours, false)
	expired := newFakeCluster(t, 1).nodes[0]
	expired.speakWith(madeAt(t, ours, time.Now().Add(-pki.Life-time.Hour)), false)
	revoking, refusing := newFakeCluster(t, 1).nodes[0], madeAt(t, ours, time.Now())
	refusing.ClientAuth = tls.RequireAnyClientCert
	refusing.VerifyConnection = func(tls.ConnectionState) error { return pki.ErrRevoked }
	revoking.speakWith(refusing, false)
	plain := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(plain.Close)

	// The client tries again after these.
	const (
		judged  = "wants a certificate that it trusts" // after the handshake
		noHTTP2 = "does not speak HTTP/2 without TLS: check the node's URL"
	)
	https := func(url string) string { return strings.Replace(url, "http://", "https://", 1) }
	for _, c := range []struct {
		name   string
		cfg    Config
		server string
		want   string
	}{
		{"plain text where TLS is spoken", Config{}, secured.url, "requires TLS: use https://"},
		{"TLS where plain text is spoken", folder(ours), https(plain.URL), "does not use TLS: use http://"},
		{"a proxy or another server of HTTP/1.1", Config{}, plain.URL, noHTTP2},
		{"the system's authorities", Config{}, https(secured.url), "needs the ca.crt of its cluster"},
		{"another host", folder(ours), strings.Replace(https(secured.url), "127.0.0.1", "localhost", 1), "for other hosts, 127.0.0.1: call it by one of these"},
		{"an expired server", folder(ours), https(expired.url), "renew it with 'edri certs renew', or set the clock"},
		{"no certificate", Config{TLS: tlsFolder(t, alone)}, https(secured.url), judged},
		{"another authority's certificate", folder(theirs), https(secured.url), judged},
		{"a revoked certificate", folder(ours), https(revoking.url), judged},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.cfg.Servers, c.cfg.GiveUpAfter = []string{c.server}, time.Hour // in vain, and so not waited for
			if c.want == judged || c.want == noHTTP2 {
				c.cfg.GiveUpAfter = 100 * time.Millisecond
			}
			client, err := New(c.cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			for what, call := range map[string]func(context.Context) error{
				"append": func(ctx context.Context) error {
					_, err := client.Append(ctx, "s", event.ExpectAny, testEvent("1"))
					return err
				},
				"trigger": func(ctx context.Context) error { _, err := client.Trigger(ctx, "s"); return err },
				"status":  func(ctx context.Context) error { _, err := client.Status(ctx); return err },
			} {
				if err := call(testContext(t)); event.CodeOf(err) != event.CodeUnavailable || !strings.Contains(err.Error(), c.want) {
					t.Errorf("%s: got %v, want %q", what, err, c.want)
				}
			}
		})
	}
}

// Calls share a connection. Each learns why it was refused, also if another call's write
// fails first. Otherwise a call that must not be repeated would end as outcome_unknown.
func TestAllCallsOnARefusedConnectionLearnWhy(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ours, dir := newAuthority(t), t.TempDir()
	writeFolder(t, dir, pki.Client, newAuthority(t), ours)
	secured := newFakeCluster(t, 1).nodes[0]
	secured.speak(t, ours, false)

	for name, url := range map[string]string{
		"plain text":                      secured.url,
		"another authority's certificate": strings.Replace(secured.url, "http://", "https://", 1),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for range 50 {
				h := transport.NewHTTPClient(tlsFolder(t, dir))
				var calls sync.WaitGroup
				for range 8 {
					calls.Go(func() {
						if _, err := h.Post(url, "text/plain", strings.NewReader("call")); transport.RefusalOfTLS(err) == nil {
							t.Errorf("got %v, want a refusal", err)
						}
					})
				}
				calls.Wait()
			}
		})
	}
}

// madeAt is the configuration of a server whose certificate was made at a time.
func madeAt(t *testing.T, a *pki.Authority, made time.Time) *tls.Config {
	t.Helper()
	pair, err := a.Issue(pki.Holder{Kind: pki.Node, Name: "x"}, []string{"127.0.0.1"}, made)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{
		NextProtos:   []string{"h2"},
		Certificates: []tls.Certificate{{Certificate: [][]byte{pair.Certificate.Raw}, PrivateKey: pair.Key}},
	}
}

func TestAServerThatRefusesTLSIsPassedOver(t *testing.T) {
	t.Parallel()
	ours, dir := newAuthority(t), t.TempDir()
	writeFolder(t, dir, pki.Client, ours, ours)
	cluster, foreign := newFakeCluster(t, 1), newFakeCluster(t, 1)
	cluster.nodes[0].speak(t, ours, false)
	foreign.nodes[0].speak(t, newAuthority(t), false)
	var servers []string
	for _, n := range []*fakeNode{foreign.nodes[0], cluster.nodes[0]} {
		servers = append(servers, strings.TrimPrefix(n.url, "http://"))
	}
	c := cluster.client(t, Config{Servers: servers, TLS: tlsFolder(t, dir), GiveUpAfter: time.Minute})
	mustAppend(t, c, "s", "1")
}
