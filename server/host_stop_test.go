package server

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/host"
)

// hostBusyTunnel connects a worker with a long grace to a node. It takes a tunnel, and writes a thousand commits.
func hostBusyTunnel(ctx context.Context, t *testing.T, n running) {
	t.Helper()
	ws, _, err := websocket.Dial(ctx, n.URL()+host.Path, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ws.CloseNow() })
	socket := websocket.NetConn(ctx, ws, websocket.MessageText)
	must[int](t)(fmt.Fprintln(socket, `{"hello":{"protocol":1,"graceMs":60000,"subscriptions":[{"name":"chat","tunnels":1}]}}`))
	var line struct{ Deliver *struct{ ID int } }
	for lines := json.NewDecoder(socket); line.Deliver == nil; {
		if err := lines.Decode(&line); err != nil {
			t.Fatalf("the worker has got no tunnel: %v", err)
		}
		must[int](t)(fmt.Fprintln(socket, `{"ping":{}}`))
	}
	go func() { _, _ = io.Copy(io.Discard, socket) }() // until the socket closes
	step := fmt.Sprintf(`{"frame":{"id":%d,"text":"x"}}`+"\n"+`{"commit":{"id":%[1]d}}`+"\n", line.Deliver.ID)
	must[int](t)(io.WriteString(socket, strings.Repeat(step, 1000)))
}

func TestANodeThatHostsABusyTunnelStopsInTime(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var nodes []running
	for _, cfg := range peerConfigs(t, 3) {
		nodes = append(nodes, start(t, cfg))
	}
	for _, n := range nodes {
		n.awaitReady(t)
	}
	c := clientAt(t, nodes[2])
	chat := event.Subscription{Name: "chat", Filter: event.Filter{Exact: map[string]string{"type": "chat"}}}
	if _, err := c.EnsureSubscription(ctx, chat, managers.Start{Now: true}); err != nil {
		t.Fatal(err)
	}
	tunnel, err := client.OpenTunnelEvent(ctx, c, event.Event{Type: "chat"}, keptTunnel)
	if err != nil {
		t.Fatal(err)
	}
	defer tunnel.Detach()

	hostBusyTunnel(ctx, t, nodes[0])
	if _, err := tunnel.Next(); err != nil {
		t.Fatal(err)
	}
	if err := nodes[0].stop(); err != nil {
		t.Errorf("with a leader: %v", err)
	}
	hostBusyTunnel(ctx, t, nodes[1])
	_ = nodes[2].stop() // it may have nobody to hand over to
	if err := nodes[1].stop(); err != nil {
		t.Errorf("without a leader: %v", err)
	}
}
