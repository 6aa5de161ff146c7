package nodes_test

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/workload"
	"github.com/edri-io/edri/internal/base/slow"
)

// underLoad disturbs three nodes while 16 writers append, and then checks the histories of
// all nodes against the acknowledged events.
func underLoad(t *testing.T, patience time.Duration, disturb func(ctx context.Context, c *cluster.Cluster, w *workload.Writers)) {
	t.Helper()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, patience)
	w, ledger := harness.StartLoad(t, c, 16)
	disturb(ctx, c, w)
	harness.StopLoad(t, w)
	harness.CheckHistories(t, c, ledger)
}

func TestNothingIsLostWhenAFollowerIsKilled(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	underLoad(t, 2*time.Minute, func(ctx context.Context, c *cluster.Cluster, w *workload.Writers) {
		harness.Must(t, w.WaitFor(ctx, 500))
		victim := c.Followers(harness.Leader(t, c))[0]
		harness.Must(t, victim.Kill())
		harness.Must(t, w.WaitFor(ctx, 500))
		harness.Must(t, victim.Start())
		harness.Must(t, victim.WaitReady(ctx))
		harness.Must(t, w.WaitFor(ctx, 500))
	})
}

func TestNothingIsLostWhenTheLeaderIsKilled(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	underLoad(t, 2*time.Minute, func(ctx context.Context, c *cluster.Cluster, w *workload.Writers) {
		for range 2 {
			harness.Must(t, w.WaitFor(ctx, 500))
			victim := harness.Leader(t, c)
			harness.Must(t, victim.Kill())
			waited, err := w.First(ctx)
			harness.Must(t, err)
			t.Logf("first acknowledgement %v after the leader was killed", waited.Round(time.Millisecond))
			harness.Must(t, w.WaitFor(ctx, 500))
			harness.Must(t, victim.Start())
			harness.Must(t, victim.WaitReady(ctx))
		}
	})
}

func TestNothingIsLostWhenAllNodesAreKilled(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	underLoad(t, 2*time.Minute, func(ctx context.Context, c *cluster.Cluster, w *workload.Writers) {
		for range 2 {
			harness.Must(t, w.WaitFor(ctx, 1000))
			harness.Must(t, c.KillAll())
			harness.Must(t, c.StartAll(ctx))
			harness.Must(t, c.WaitReady(ctx))
		}
		harness.Must(t, w.WaitFor(ctx, 100))
	})
}

func TestNothingIsLostWhenThePipelinesOfDistantNodesBreak(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.PrepareApart(t, 3, 10*time.Millisecond)
	ctx := harness.Within(t, 2*time.Minute)
	harness.Must(t, c.StartAll(ctx))
	harness.Must(t, c.WaitReady(ctx))
	w, ledger := harness.StartLoad(t, c, 16)
	for range 4 {
		harness.Must(t, w.WaitFor(ctx, 500))
		c.BreakConnections()
	}
	victim := harness.Leader(t, c)
	harness.Must(t, victim.Kill())
	harness.Must(t, w.WaitFor(ctx, 500))
	harness.Must(t, c.StartAll(ctx))
	harness.Must(t, c.WaitReady(ctx))
	harness.StopLoad(t, w)
	harness.CheckHistories(t, c, ledger)
	pipelined := func(n *cluster.Node) bool {
		logged, err := os.ReadFile(n.LogPath)
		return err == nil && bytes.Contains(logged, []byte("pipelining replication"))
	}
	if !slices.ContainsFunc(c.Nodes(), pipelined) {
		t.Error("no leader has used a pipeline")
	}
}

// A seeded campaign of every fault that the harness knows.
func TestNothingIsLostUnderRandomFaults(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rounds := 4
	if harness.Soak() {
		rounds = 150
	}
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	underLoad(t, time.Duration(rounds)*20*time.Second, func(ctx context.Context, c *cluster.Cluster, w *workload.Writers) {
		for round := range rounds {
			harness.Must(t, w.WaitFor(ctx, 100+random.IntN(400)))
			fault := faults[random.IntN(len(faults))]
			t.Logf("round %d: %s", round, fault.name)
			fault.do(t, c, random)
			ctx := harness.Within(t, 30*time.Second)
			harness.Must(t, c.StartAll(ctx))
			harness.Must(t, c.WaitReady(ctx))
		}
		harness.Must(t, w.WaitFor(ctx, 100))
	})
}

// Each leaves nobody paused, and may leave nodes dead.
var faults = []struct {
	name string
	do   func(t *testing.T, c *cluster.Cluster, random *rand.Rand)
}{
	{"kill the leader", func(t *testing.T, c *cluster.Cluster, _ *rand.Rand) {
		harness.Must(t, harness.Leader(t, c).Kill())
	}},
	{"kill a follower", func(t *testing.T, c *cluster.Cluster, random *rand.Rand) {
		harness.Must(t, c.Followers(harness.Leader(t, c))[random.IntN(2)].Kill())
	}},
	{"kill two nodes", func(t *testing.T, c *cluster.Cluster, random *rand.Rand) {
		spared := random.IntN(3)
		for i, n := range c.Nodes() {
			if i != spared {
				harness.Must(t, n.Kill())
			}
		}
	}},
	{"kill all nodes", func(t *testing.T, c *cluster.Cluster, _ *rand.Rand) {
		harness.Must(t, c.KillAll())
	}},
	{"pause the leader until another leads", func(t *testing.T, c *cluster.Cluster, _ *rand.Rand) {
		paused := harness.Leader(t, c)
		harness.Must(t, paused.Pause())
		harness.Leader(t, c)
		harness.Must(t, paused.Resume())
	}},
	{"stop the leader gracefully", func(t *testing.T, c *cluster.Cluster, _ *rand.Rand) {
		_, err := harness.Leader(t, c).Terminate(harness.Within(t, 10*time.Second))
		harness.Must(t, err)
	}},
}
