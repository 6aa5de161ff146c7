package harness

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/workflows"
)

// StartSDKCluster starts three nodes with TLS, a worker of the workflow divide, a copied event, and an sdkProxy.
// It also returns the variables by which an SDK's tests find them.
func StartSDKCluster(t *testing.T, ctx context.Context) (*cluster.Cluster, []string) {
	t.Helper()
	certs, foreign, own := filepath.Join(t.TempDir(), "certs"), filepath.Join(t.TempDir(), "ca"), t.TempDir()
	admin, tokenFile := filepath.Join(certs, "admin"), filepath.Join(own, "token")
	c := StartWithTLS(t, ctx, certs)
	servers := strings.Join(c.URLs(), ",")
	MakeCerts(t, "authority", "--out", foreign)
	CopySDKFile(t, filepath.Join(admin, "ca.crt"), filepath.Join(own, "ca.crt"))
	Must(t, os.WriteFile(tokenFile, []byte(Edri(t, servers, nil, "--tls", admin, "tokens", "create", "sdk").Stdout), 0o600))
	MustEdriWithTLS(t, c.Nodes()[0], admin, "roles", "bind", "token/sdk", "worker")
	serveDivide(t, ctx, c)
	MustEdriWithTLS(t, c.Nodes()[0], admin, "events", "append", "--stream", "purged", "--type", "gone")
	MustEdriWithTLS(t, c.Nodes()[0], admin, "streams", "purge", "purged", "--before", "2")
	far := Start(t, 1).URLs()[0]
	if out := Edri(t, far, nil, "events", "append", "--source", "/far", "--type", "copied", "--stream", "copied", "--timeout", "50s"); out.Code != 0 {
		t.Fatalf("append at the far site: %s", out.Stderr)
	}
	MustEdriWithTLS(t, c.Nodes()[0], admin, "links", "create", "far", "--to", far, "--receive", "copied", "--from", "first")
	for _, n := range c.Nodes() {
		MustEdriWithTLS(t, n, admin, "events", "tail", "--stream", "copied", "--from", "1", "--limit", "1")
	}

	config, err := c.Nodes()[0].TLS()
	Must(t, err)
	proxy := httptest.NewServer(&sdkProxy{cluster: c, other: NewRestorable(t), nodes: &http.Transport{TLSClientConfig: config}})
	t.Cleanup(proxy.Close)

	return c, []string{"EDRI_URL=" + servers, "EDRI_TLS=" + own, "EDRI_TOKEN=", "EDRI_TOKEN_FILE=" + tokenFile,
		"EDRI_TEST_PROXY=" + proxy.Listener.Addr().String(), "EDRI_TEST_ADMIN=" + admin, "EDRI_TEST_FOREIGN=" + foreign,
		"EDRI_TEST_CLI=" + filepath.Join(Binaries, "edri")}
}

// StartWithTLS makes certificates in a folder, and starts three nodes with them and with further arguments.
func StartWithTLS(t *testing.T, ctx context.Context, certs string, args ...string) *cluster.Cluster {
	t.Helper()
	MakeCerts(t, "create", "--out", certs, "n1=127.0.0.1", "n2=127.0.0.1", "n3=127.0.0.1")
	admin, err := client.TLSFolder(filepath.Join(certs, "admin"))
	Must(t, err)
	c := Prepare(t, 3, args...)
	for _, n := range c.Nodes() {
		n.TLS = admin
		n.SetArgs(func(args []string) []string { return append(args, "--tls", filepath.Join(certs, n.Name)) })
	}
	Must(t, c.StartAll(ctx))
	Must(t, c.WaitReady(ctx))
	return c
}

// serveDivide runs a workflow that divides its input by the signal "by", until the test ends. It
// has the query "number" and the update "add".
func serveDivide(t *testing.T, ctx context.Context, c *cluster.Cluster) {
	t.Helper()
	divide := workflows.Define("divide", 1, func(ctx workflows.Context, n int) (int, error) {
		workflows.HandleQuery(ctx, "number", func(any) (int, error) { return n, nil })
		workflows.HandleUpdate(ctx, "add", func(_ workflows.Context, more int) (int, error) {
			if more == 0 {
				return 0, workflows.NewError("zero", "there is nothing to add", nil)
			}
			n += more
			return n, nil
		}, nil)
		by, err := workflows.Signals[int](ctx, "by").Receive(ctx)
		if err != nil {
			return 0, err
		}
		if by == 0 {
			return 0, workflows.NewError("zero", "cannot divide by 0", nil)
		}
		return n / by, nil
	})
	caller, err := client.New(client.Config{Servers: c.URLs(), TLS: c.Nodes()[0].TLS})
	Must(t, err)
	t.Cleanup(func() { caller.Close() })
	_, err = divide.Start(ctx, caller, 0) // defines the workflow before any test needs it
	Must(t, err)
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, divide)
	Must(t, err)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		err := runner.Run(ctx, caller)
		if ctx.Err() == nil {
			t.Errorf("the worker ended: %v", err)
		}
	})
}
