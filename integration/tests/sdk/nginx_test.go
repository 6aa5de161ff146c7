package sdk_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/nginx"
	"github.com/edri-io/edri/internal/base/slow"
)

// The node advertises nginx's address, so that no call goes around it.
func TestCommandLineAndGoClientBehindNginx(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx := harness.Within(t, 2*time.Minute)
	nodes := harness.Prepare(t, 1)
	node := nodes.Nodes()[0]
	front := harness.StartNginxOfThePage(t, node)
	node.SetArgs(func(args []string) []string { return append(args, "--advertise", front) })
	harness.Must(t, nodes.StartAll(ctx))
	harness.Must(t, nodes.WaitReady(ctx))
	c, err := client.New(client.Config{Servers: []string{front}})
	harness.Must(t, err)
	defer c.Close()
	begin := func(args string) *driverCall {
		return beginCall(t, exec.CommandContext(ctx, nodes.Edri(), append(strings.Fields(args), "--server", front)...))
	}

	appendTexts(t, c, "live", "t", "1")
	tail := begin("events tail --stream live --from 1 --limit 2")
	tail.line()
	begin("events append --stream live --type second").rest()
	if got := tail.rest(); !strings.Contains(got, "second") {
		t.Errorf("tail: got %q", got)
	}
	begin("subscriptions create live --stream live --from first").rest()
	if got := begin("subscriptions consume live --limit 2").rest(); !strings.Contains(got, "second") {
		t.Errorf("consume: got %q", got)
	}

	const events = 80 // more than the sockets on the way hold
	appendTexts(t, c, "long", "t", slices.Repeat([]string{batchText}, events)...)
	query := begin("events query --stream long -o jsonl")
	query.line()
	harness.Must(t, node.Kill())
	harness.Must(t, node.Start())
	if got := 1 + strings.Count(query.rest(), "\n"); got != events {
		t.Errorf("a query across a restart: got %d events, want %d", got, events)
	}
}

func TestCommandLineSaysWhatNginxLacks(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	free, err := cluster.FreeAddresses(2)
	harness.Must(t, err)
	certs := filepath.Join(t.TempDir(), "certs")
	harness.MakeCerts(t, "create", "--out", certs, "n1=127.0.0.1")
	plain := nginx.Start(t, fmt.Sprintf(`listen %s ssl; ssl_certificate %s/n1/node.crt; ssl_certificate_key %[2]s/n1/node.key;
		location / { proxy_pass http://%s; }`, free[0], certs, free[1]))
	for _, server := range []string{plain, "https://" + free[0]} {
		out := harness.Edri(t, server, nil, "events", "query", "--timeout", "2s", "--tls", filepath.Join(certs, "admin"))
		if out.Code == 0 || !strings.Contains(out.Stderr, "grpc_pass") {
			t.Errorf("%s: got %+v", server, out)
		}
	}
}
