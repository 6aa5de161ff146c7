package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// The host runs with an administrator's certificate, which no worker may gain from.
func TestAHostOutsideTheNodesPassesOnlyTheWorkersTokenOn(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	dir := t.TempDir()
	certs := filepath.Join(dir, "certs")
	env := map[string]string{}
	lookup := func(name string) (string, bool) { v, ok := env[name]; return v, ok }
	edri := func(want int, args ...string) string {
		t.Helper()
		var out bytes.Buffer
		var problems strings.Builder
		if code := run(ctx, args, lookup, nil, &out, &problems); code != want {
			t.Fatalf("edri %s: got exit code %d, want %d: %s", args, code, want, &problems)
		}
		if want != exitOK {
			return problems.String()
		}
		return strings.TrimSpace(out.String())
	}
	edri(exitOK, "certs", "create", "--out", certs, "n1=127.0.0.1")
	node, stopNode, err := startNode(dir, map[string]string{"tls": filepath.Join(certs, "n1")})
	if err != nil {
		t.Fatal(err)
	}
	defer stopNode()
	env["EDRI_URL"], env["EDRI_TLS"] = node, filepath.Join(certs, "admin")
	token := edri(exitOK, "tokens", "create", "shop")
	edri(exitOK, "roles", "bind", "token/shop", "worker")
	env["EDRI_TOKEN"] = token

	for want, args := range map[string][]string{
		"not on the loopback": {"--listen", "0.0.0.0:0"}, "both --cert and --key": {"--cert", "a"}, "all rights": {"--server", "unix:/x/admin.sock"},
	} {
		if got := edri(exitUsage, append([]string{"workflow", "host"}, args...)...); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}

	serving, stop := context.WithCancel(ctx)
	defer stop()
	said, out := io.Pipe()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer out.Close()
		run(serving, []string{"workflow", "host", "--listen", "127.0.0.1:0", "--cert", filepath.Join(certs, "n1", "node.crt"), "--key", filepath.Join(certs, "n1", "node.key")},
			lookup, nil, out, t.Output())
	}()
	defer func() { stop(); <-ended }()
	line, err := bufio.NewReader(said).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	trust, err := client.TLSFolder(env["EDRI_TLS"])
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.New(client.Config{Servers: []string{node}, TLS: trust})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.Define(ctx, workflows.Definition{Name: "w", Version: 1}); err != nil {
		t.Fatal(err)
	}
	edri(exitOK, "workflow", "start", "w", "--id", "r")
	admin, _ := trust()
	dial := func(header http.Header, want int) *websocket.Conn {
		t.Helper()
		transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: admin.RootCAs}, DisableKeepAlives: want != http.StatusSwitchingProtocols}
		url := strings.TrimSpace(strings.TrimPrefix(line, "workers connect to ")) + "/v1/work"
		for {
			ws, response, err := websocket.Dial(ctx, url, &websocket.DialOptions{HTTPHeader: header, HTTPClient: &http.Client{Transport: transport}})
			if response != nil && response.StatusCode == want {
				return ws
			}
			if response == nil || response.StatusCode != http.StatusServiceUnavailable {
				t.Fatalf("with %v: got %v, want status %d", header, err, want)
			}
		}
	}
	dial(nil, http.StatusUnauthorized)
	dial(http.Header{"Authorization": {"Bearer wrong"}}, http.StatusUnauthorized)
	dial(http.Header{"Authorization": {"Bearer " + token}, "Origin": {"https://evil.example"}}, http.StatusForbidden)
	socket := websocket.NetConn(ctx, dial(http.Header{"Authorization": {"Bearer " + token}}, http.StatusSwitchingProtocols), websocket.MessageText)
	defer socket.Close()

	lines := bufio.NewScanner(socket)
	await := func(kind string) string {
		t.Helper()
		for lines.Scan() {
			if strings.HasPrefix(lines.Text(), `{"`+kind) {
				return lines.Text()
			}
		}
		t.Fatalf("no %s came: %v", kind, lines.Err())
		return ""
	}
	say := func(text string) { _, _ = fmt.Fprintln(socket, text) }
	say(`{"hello":{"protocol":1,"defaults":"0.7","steps":1,"workflows":[{"name":"w","version":1}]}}` + "\n" + `{"ping":{"debug":true}}`)
	await("turn")
	say(`{"did":{"copy":1,"do":[{"op":"return","value":"through the host"}]}}`)
	if got := edri(exitOK, "workflow", "wait", "r"); !strings.Contains(got, "through the host") {
		t.Errorf("got %s", got)
	}

	// The second at-most-once step never gets the worker's only slot. The stop records that, so the next host can run it.
	edri(exitOK, "workflow", "start", "w", "--id", "once")
	await("turn")
	const once = `{"op":"step","name":"s","retry":{"attempts":1}}`
	say(`{"did":{"copy":2,"do":[` + once + `,` + once + `]}}`)
	await("step")
	stop()
	if got := await("bye"); !strings.Contains(got, `"retry":true`) {
		t.Errorf("got %s", got)
	}
	if got := edri(exitOK, "workflow", "history", "once", "-o", "jsonl"); !strings.Contains(got, "the step was not under way") {
		t.Errorf("the history does not say that the second step has not begun: %s", got)
	}
}
