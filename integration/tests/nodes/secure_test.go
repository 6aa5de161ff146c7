package nodes_test

import (
	"context"
	"crypto/tls"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/ledger"
	"github.com/edri-io/edri/integration/workload"
	"github.com/edri-io/edri/internal/base/slow"
)

// A cluster that runs without TLS moves to it by rolling restarts, gets another authority, and
// goes back, all under load. No write is lost or doubled, and no client sees a call fail.
func TestAClusterMovesToTLSAndBackUnderLoad(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, 3*time.Minute)
	certs := filepath.Join(t.TempDir(), "certs")
	harness.MakeCerts(t, "create", "--out", certs, "n1=127.0.0.1", "n2=127.0.0.1", "n3=127.0.0.1")
	secure, err := client.TLSFolder(filepath.Join(certs, "admin"))
	harness.Must(t, err)

	l := ledger.New()
	plain := writeTo(t, c, l, nil)
	harness.Must(t, plain.WaitFor(ctx, 200))
	for _, n := range c.Nodes() {
		restartWith(t, ctx, n, nil, "--tls", filepath.Join(certs, n.Name), "--insecure")
	}
	harness.Must(t, plain.WaitFor(ctx, 200))

	// Now the clients get their credentials.
	secured := writeTo(t, c, l, secure)
	harness.Must(t, secured.WaitFor(ctx, 200))
	harness.StopLoad(t, plain)
	for _, n := range c.Nodes() {
		restartWith(t, ctx, n, secure, "--tls", filepath.Join(certs, n.Name))
	}
	harness.Must(t, secured.WaitFor(ctx, 200))
	admin := func(args ...string) { harness.MustEdriWithTLS(t, c.Nodes()[0], filepath.Join(certs, "admin"), args...) }
	admin("roles", "unbind", "anonymous", "admin")
	refusesStrangers(t, ctx, c)

	replaceAuthority(t, ctx, c.Nodes()[0], certs, func() { harness.Must(t, secured.WaitFor(ctx, 200)) })

	admin("roles", "bind", "anonymous", "admin")
	for _, n := range c.Nodes() {
		restartWith(t, ctx, n, nil, "--tls", filepath.Join(certs, n.Name), "--insecure")
	}
	plain = writeTo(t, c, l, nil)
	harness.Must(t, plain.WaitFor(ctx, 200))
	harness.StopLoad(t, secured)
	for _, n := range c.Nodes() {
		restartWith(t, ctx, n, nil)
	}
	harness.Must(t, plain.WaitFor(ctx, 200))
	harness.StopLoad(t, plain)
	harness.CheckHistories(t, c, l)
}

// writeTo starts writers, which write to the same ledger as others.
func writeTo(t *testing.T, c *cluster.Cluster, l *ledger.Ledger, certs func() (*tls.Config, error)) *workload.Writers {
	t.Helper()
	servers := make([]string, len(c.Nodes()))
	for i, n := range c.Nodes() {
		servers[i] = n.API // the scheme follows from the certificates
	}
	w, err := workload.Start(t.Context(), workload.Config{Servers: servers, TLS: certs, Writers: 4, Ledger: l})
	harness.Must(t, err)
	return w
}

// restartWith ends a node in good order and starts it again with other settings of its security.
func restartWith(t *testing.T, ctx context.Context, n *cluster.Node, certs func() (*tls.Config, error), security ...string) {
	t.Helper()
	n.SetArgs(func(args []string) []string {
		if i := slices.Index(args, "--tls"); i >= 0 {
			args = args[:i]
		}
		return append(args, security...)
	})
	if code, err := n.Terminate(ctx); code != 0 || err != nil {
		t.Fatalf("stop %s: exit code %d, %v", n.Name, code, err)
	}
	n.TLS = certs
	harness.Must(t, n.Start())
	harness.Must(t, n.WaitReady(ctx))
}

// wantRefused checks that a caller cannot write.
func wantRefused(t *testing.T, ctx context.Context, name string, config client.Config) {
	t.Helper()
	config.GiveUpAfter = 300 * time.Millisecond
	caller, err := client.New(config)
	harness.Must(t, err)
	defer caller.Close()
	if _, err := caller.Append(ctx, "s", event.ExpectAny, event.Event{Type: "t", Source: "/s"}); err == nil {
		t.Errorf("a caller %s has written", name)
	}
}

// refusesStrangers checks that callers without a good certificate are refused.
func refusesStrangers(t *testing.T, ctx context.Context, c *cluster.Cluster) {
	t.Helper()
	node := c.Nodes()[0]
	foreign := filepath.Join(t.TempDir(), "certs")
	harness.MakeCerts(t, "create", "--out", foreign, "n1=127.0.0.1")
	stranger, err := client.TLSFolder(filepath.Join(foreign, "admin"))
	harness.Must(t, err)
	trusting := func() (*tls.Config, error) { // knows the nodes, and has no certificate
		config, err := node.TLS()
		config.Certificates = nil
		return config, err
	}
	for name, config := range map[string]client.Config{
		"without a certificate":    {Servers: []string{node.API}, TLS: trusting},
		"without TLS":              {Servers: []string{"http://" + node.API}},
		"with a foreign one":       {Servers: []string{node.API}, TLS: stranger},
		"to the port of the nodes": {Servers: []string{node.Raft}, TLS: node.TLS},
	} {
		wantRefused(t, ctx, name, config)
	}
}

// replaceAuthority has all folders trust another authority, gives them its certificates, and
// takes the first one out. Nodes and clients read the files as they change.
func replaceAuthority(t *testing.T, ctx context.Context, node *cluster.Node, certs string, works func()) {
	t.Helper()
	second, left := certs+"2", filepath.Join(t.TempDir(), "left")
	harness.MakeCerts(t, "authority", "--out", second)
	harness.MakeCerts(t, "client", "left", "--ca", filepath.Join(certs, "ca"), "--out", left)
	read := func() { // files are looked at once a second
		select {
		case <-ctx.Done():
			t.Fatal(context.Cause(ctx))
		case <-time.After(1100 * time.Millisecond):
		}
		works()
	}
	harness.MakeCerts(t, "trust", certs, "--ca", second)
	read()
	harness.MakeCerts(t, "renew", certs, "--ca", second, "--new-key")
	read()
	harness.MakeCerts(t, "trust", certs, "--ca", second, "--only")
	read()
	harness.MakeCerts(t, "trust", left, "--ca", second)
	old, err := client.TLSFolder(left)
	harness.Must(t, err)
	wantRefused(t, ctx, "with a certificate of the authority that was taken out", client.Config{Servers: []string{node.API}, TLS: old})
}
