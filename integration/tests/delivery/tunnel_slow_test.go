package delivery_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/schema"
)

// The node's answers arrive at 50 kB a second. One large frame of HTTP/2 then takes longer than a client
// waits for a sign of life, so the client must go on with small frames.
func TestALargeMessageArrivesOverASlowNetwork(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx := harness.Within(t, 2*time.Minute)
	nodes := harness.Prepare(t, 1)
	node := nodes.Nodes()[0]
	front := startSlowProxy(t, node.API)
	node.SetArgs(func(args []string) []string { return append(args, "--advertise", front) })
	harness.Must(t, nodes.StartAll(ctx))
	harness.Must(t, nodes.WaitReady(ctx))
	if out := harness.Edri(t, front, nil, "subscriptions", "create", "lines", "--type", "line", "--timeout", "1m"); out.Code != 0 {
		t.Fatal(out.Stderr)
	}
	const size = 300_000
	startProcess(t, "handler", nodes.Edri(), front, nil, "tunnel", "serve", "--subscription", "lines", "--lines", "--", "head", "-c", fmt.Sprint(size), "/dev/zero")
	c, err := client.New(client.Config{Servers: []string{front}})
	harness.Must(t, err)
	defer c.Close()
	tunnel, err := client.OpenTunnel(ctx, c, schema.Tunnel[[]byte, []byte]("line"), nil, client.TunnelOptions{Kept: true, Timeout: time.Minute})
	harness.Must(t, err)
	if got, err := tunnel.Next(); err != nil || !bytes.Equal(got, make([]byte, size)) {
		t.Errorf("got %d bytes, %v", len(got), err)
	}
}

// startSlowProxy returns the URL of a proxy that passes a server's bytes on slowly.
func startSlowProxy(t *testing.T, server string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	harness.Must(t, err)
	var copying sync.WaitGroup
	t.Cleanup(func() { _ = l.Close(); copying.Wait() })
	copying.Go(func() {
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			out, err := net.Dial("tcp", server)
			if err != nil {
				_ = in.Close()
				continue
			}
			context.AfterFunc(t.Context(), func() { _, _ = in.Close(), out.Close() })
			copying.Go(func() { _, _ = io.Copy(out, in); _ = out.Close() })
			copying.Go(func() {
				defer in.Close()
				for piece := make([]byte, 5000); ; {
					n, err := out.Read(piece)
					if _, failed := in.Write(piece[:n]); err != nil || failed != nil {
						return
					}
					time.Sleep(time.Duration(n) * 20 * time.Microsecond)
				}
			})
		}
	})
	return "http://" + l.Addr().String()
}
