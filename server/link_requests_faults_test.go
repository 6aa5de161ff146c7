package server

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/integration/line"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/config"
)

// clusterOfThree returns the nodes of one cluster. The client of each node follows the leader.
func clusterOfThree(t *testing.T) (nodes []*linked) {
	t.Helper()
	var configs []config.Config
	var peers []config.Peer
	for i := range 3 {
		cfg := single(t)
		cfg.NodeID = fmt.Sprint("n", i+1)
		configs, peers = append(configs, cfg), append(peers, config.Peer{ID: cfg.NodeID, Address: cfg.RaftListen})
	}
	for _, cfg := range configs {
		cfg.Peers = peers
		nodes = append(nodes, &linked{T: t, running: start(t, cfg), ctx: t.Context()})
	}
	for _, n := range nodes {
		n.awaitReady(t)
		n.Client = must[*client.Client](t)(n.clientAs(access.Local))
		t.Cleanup(func() { _ = n.Client.Close() })
	}
	return nodes
}

// A shop of three nodes reaches two sites through a switch, and one of them directly too. All lines fail by
// turns, the switch starts again, and the shop loses its leader.
func TestUnderFaultsEachRequestHasOneEffectInAllClusters(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	seed, rounds := uint64(1), 16
	if os.Getenv("EDRI_SOAK") != "" {
		seed, rounds = rand.Uint64(), 200
	}
	t.Log("seed", seed)
	random := rand.New(rand.NewPCG(seed, 0))

	shop, hub, sites := clusterOfThree(t), newLinked(t, fixed(t)), clusters(t, 2)
	leader := slices.IndexFunc(shop, func(n *linked) bool { id, _ := n.node.Leader(); return id == n.node.ServerID() })
	leader = max(leader, 0)
	caller := shop[(leader+1)%len(shop)]
	caller.ctx = hub.ctx
	share := client.LinkConfig{Share: stock}
	lines := []*line.Line{caller.linkOver("hub", hub, share), caller.linkOver("direct", sites[0], client.LinkConfig{Ask: stock})}
	for i, site := range sites {
		site.handles(fmt.Sprint("site ", i), reserve, nil)
		lines = append(lines, site.linkOver("hub", hub, share))
	}
	caller.members("edri.ask.hub", len(shop))
	caller.members("edri.ask.direct", len(shop))
	hub.members(answersReserve, len(sites))

	faults := []line.Fault{{}, {Cut: true}, {DropAnswers: true}, {DropRequests: true}, {Delay: 50 * time.Millisecond}}
	var ids []string
	var calls sync.WaitGroup
	answeredBy := make([]string, 10*rounds)
	for round := range rounds {
		for i := len(ids); i < 10*(round+1); i++ {
			ids = append(ids, fmt.Sprint("q", i))
			calls.Go(func() {
				response, err := caller.Call(caller.ctx, "orders", requestOf(reserve, fmt.Sprint("q", i)), client.CallOptions{Timeout: 2 * time.Minute})
				if answeredBy[i] = string(response.Data); err != nil {
					t.Errorf("request %d: %v", i, err)
				}
			})
		}
		time.Sleep(time.Duration(random.IntN(20)) * time.Millisecond) // some are claimed, sent or answered by now
		wire := lines[random.IntN(len(lines))]
		wire.Set(faults[random.IntN(len(faults))])
		switch round {
		case rounds / 3:
			hub.ok(hub.stop())
			hub = newLinked(t, hub.cfg)
		case rounds * 2 / 3:
			shop[leader].ok(shop[leader].stop())
		}
		time.Sleep(150 * time.Millisecond)
		wire.Set(line.Fault{})
		wire.Break()
	}
	calls.Wait()
	haveEffects(t, sites, ids...)
	for i, site := range sites {
		done := effects(site)
		t.Logf("site %d has %d effects", i, len(done))
		for k, id := range ids {
			if (done[id] == 1) != (answeredBy[k] == fmt.Sprint("site ", i)) {
				t.Errorf("request %s has %d effects at site %d, and the response of %q", id, done[id], i, answeredBy[k])
			}
		}
	}
}
