package integration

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
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/nginx"
	"github.com/edri-io/edri/internal/base/slow"
)

// startNginxOfThePage starts nginx with the server block of docs/http.md in front of a node, and returns its URL.
func startNginxOfThePage(t *testing.T, node *cluster.Node) string {
	t.Helper()
	chapters, err := guide.Read("../docs/http.md")
	must(t, err)
	free, err := cluster.FreeAddresses(1)
	must(t, err)
	for _, chapter := range chapters {
		for _, b := range chapter.Blocks {
			if b.Language == "nginx" {
				directives := strings.Join(b.Lines[1:len(b.Lines)-1], "\n")
				nginx.Start(t, strings.NewReplacer("127.0.0.1:7420", node.API, "127.0.0.1:8420", free[0]).Replace(directives))
				return "http://" + free[0]
			}
		}
	}
	t.Fatal("the page has no configuration of nginx")
	return ""
}

// The node advertises nginx's address, so that no call goes around it.
func TestCommandLineAndGoClientBehindNginx(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx := within(t, 2*time.Minute)
	nodes := prepare(t, 1)
	node := nodes.Nodes()[0]
	front := startNginxOfThePage(t, node)
	node.SetArgs(func(args []string) []string { return append(args, "--advertise", front) })
	must(t, nodes.StartAll(ctx))
	must(t, nodes.WaitReady(ctx))
	c, err := client.New(client.Config{Servers: []string{front}})
	must(t, err)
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
	must(t, node.Kill())
	must(t, node.Start())
	if got := 1 + strings.Count(query.rest(), "\n"); got != events {
		t.Errorf("a query across a restart: got %d events, want %d", got, events)
	}
}

func TestCommandLineSaysWhatNginxLacks(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	free, err := cluster.FreeAddresses(2)
	must(t, err)
	certs := filepath.Join(t.TempDir(), "certs")
	makeCerts(t, "create", "--out", certs, "n1=127.0.0.1")
	plain := nginx.Start(t, fmt.Sprintf(`listen %s ssl; ssl_certificate %s/n1/node.crt; ssl_certificate_key %[2]s/n1/node.key;
		location / { proxy_pass http://%s; }`, free[0], certs, free[1]))
	for _, server := range []string{plain, "https://" + free[0]} {
		out := edri(t, server, nil, "events", "query", "--timeout", "2s", "--tls", filepath.Join(certs, "admin"))
		if out.code == 0 || !strings.Contains(out.stderr, "grpc_pass") {
			t.Errorf("%s: got %+v", server, out)
		}
	}
}
