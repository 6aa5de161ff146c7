package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/config"
)

// peerConfigs returns the settings of a cluster's nodes.
func peerConfigs(t *testing.T, nodes int) (configs []config.Config) {
	peers := make([]config.Peer, nodes)
	for i := range peers {
		cfg := single(t)
		cfg.NodeID, cfg.Peers = fmt.Sprint("n", i+1), peers
		configs, peers[i] = append(configs, cfg), config.Peer{ID: cfg.NodeID, Address: cfg.RaftListen}
	}
	return configs
}

func clientAt(t *testing.T, n running) *client.Client {
	c := must[*client.Client](t)(client.New(client.Config{Servers: []string{n.URL()}}))
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// Three of five nodes stop. The caller and the handler are at the other two.
func TestALiveTunnelFlowsWithoutALeader(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var nodes []running
	for _, cfg := range peerConfigs(t, 5) {
		nodes = append(nodes, start(t, cfg))
	}
	for _, n := range nodes {
		n.awaitReady(t)
	}
	leader, _ := nodes[0].node.Leader()
	if i := slices.IndexFunc(nodes, func(n running) bool { return n.node.ServerID() == leader }); i >= 0 {
		nodes[i], nodes[4] = nodes[4], nodes[i]
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	u := tunneler{t, ctx, clientAt(t, nodes[0]), clientAt(t, nodes[1])}
	typ := u.serve(echoText)
	kept := u.open(typ, client.TunnelOptions{Kept: true})
	u.echoes(kept, "between two nodes")
	u.ok(kept.Close())

	live := u.open(typ, client.TunnelOptions{})
	u.echoes(live, "with a leader")
	for _, n := range nodes[2:] {
		_ = n.stop() // the last has nobody to hand over to
	}
	for i := 0; nodes[0].node.Ready() == nil || nodes[1].node.Ready() == nil; i++ {
		u.echoes(live, fmt.Sprint("while the leader goes ", i))
		time.Sleep(10 * time.Millisecond)
	}
	u.echoes(live, strings.Repeat("without a leader", 50_000))
	u.ok(u.handler.Close()) // nobody could commit its end
}

func TestTunnelsPassBetweenTheNodesOfAClosedCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	configs := peerConfigs(t, 3)
	second, third := start(t, configs[1]), start(t, configs[2])
	g := newGateOf(t, configs[0])
	g.bind("caller", access.Writer)
	g.bind("handler", access.Worker)
	u := tunneler{t, g.ctx, g.with(g.tokens["caller"], second), g.with(g.tokens["handler"], third)}
	testWriteTunnel(u, client.TunnelOptions{})
	u.echoes(u.open(u.serve(echoText), client.TunnelOptions{Kept: true}), "a")
}

// TestRevokedEnd in package tunnels measures how soon the other end learns it.
func TestARevokedTokenEndsItsTunnels(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.bind("reader", access.Reader)
	for _, side := range []string{"caller", "handler"} {
		for kind, kept := range map[string]bool{"live": false, "kept": true} {
			g.bind("caller", access.Writer)
			g.bind("handler", access.Worker)
			tokens := map[string]string{"caller": g.tokens["caller"], "handler": g.tokens["handler"]}
			u := tunneler{t, g.ctx, g.with(tokens["caller"], g.running), g.with(tokens["handler"], g.running)}
			causes := make(chan error, 1)
			typ := newTunnelType[string, string]()
			serveTunnels(u, typ, managers.Config{}, func(ctx context.Context, h *textHandler) error {
				err := echoText(ctx, h)
				causes <- err
				return err
			})
			c := u.open(typ, client.TunnelOptions{Kept: kept})
			u.echoes(c, "a")
			stream := fmt.Sprintf("edri/tunnel/%d/in", c.ID())
			if len(g.read("reader", client.Query{StreamPrefix: "edri"})) > 0 || kept && len(g.read(access.Admin, client.Query{Stream: stream})) != 1 {
				t.Errorf("others than administrators read %s, or they do not", stream)
			}

			hash := access.HashToken(tokens[side])
			g.must(access.Admin, "Access/DeleteToken", fmt.Sprintf(`{"hash":%s}`, must[[]byte](t)(json.Marshal(hash[:]))))
			want := map[string]event.Code{"caller": event.CodeBroken, "handler": event.CodeBroken}
			want[side] = event.CodeUnauthenticated
			// A revoked manager may stop before its tunnel's stream has ended.
			if err := <-causes; event.CodeOf(err) != want["handler"] && (side == "caller" || !errors.Is(err, context.Canceled)) {
				t.Errorf("%s handler, after the %s was revoked: %v", kind, side, err)
			}
			if kept && side == "handler" { // the next attempt gets the tunnel
				u.handler = g.admin
				serveTunnels(u, typ, managers.Config{}, echoText)
				u.echoes(c, "b")
			} else if err := c.Wait(); event.CodeOf(err) != want["caller"] {
				t.Errorf("%s caller, after the %s was revoked: %v", kind, side, err)
			}
			if info := must[client.TunnelInfo](t)(g.admin.TunnelInfo(g.ctx, c.ID())); !strings.Contains(fmt.Sprint(info.Reason, info.Err), "lost its rights") {
				t.Errorf("the %s tunnel whose %s was revoked is %+v", kind, side, info)
			}
		}
	}
}

// with returns a client of a node that always has this token.
func (g *gate) with(token string, at running) *client.Client {
	c := must[*client.Client](g.T)(client.New(client.Config{Servers: []string{at.URL()}, Token: func(context.Context) (string, error) { return token, nil }}))
	g.Cleanup(func() { _ = c.Close() })
	return c
}
