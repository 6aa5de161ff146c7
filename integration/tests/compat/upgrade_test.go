package compat_test

import (
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/format/feature"
)

// Three nodes of the last release are upgraded one by one, while that release's clients work.
func TestCompatRollingUpgrade(t *testing.T) {
	needsCompat(t)
	u := startUnderLoad(t)
	u.work("before the upgrade")
	for _, n := range u.nodes {
		u.awaitLevel(lastRelease.level)
		u.restartAs(n, "edri-server")
		u.work("after the upgrade of " + n.Name)
	}
	u.awaitLevel(feature.Newest)
	u.work("at the new feature level")
	u.finish()
}

// upgrade is a cluster that began with the last release, under the load of that release's clients. It reads the cluster
// with the release's command line, so it works whichever version the nodes run.
type upgrade struct {
	t       *testing.T
	cluster *cluster.Cluster
	nodes   []*cluster.Node
	load    *releasedLoad
}

// startUnderLoad starts the nodes and the clients. Each worker also gets a run that stays open until finish.
func startUnderLoad(t *testing.T, nodeArgs ...string) *upgrade {
	needsInterpreters(t)
	programs := buildReleasedClients(t)
	c := startReleased(t, harness.Within(t, compileTime), lastRelease.commit, nodeArgs...)
	u := &upgrade{t: t, cluster: c, nodes: c.Nodes(), load: startReleasedLoad(t, programs, c.URLs())}
	for _, worker := range workers {
		u.load.edri("workflow", "start", worker, "--id", longRun(worker), "--input", `"`+longRun(worker)+`"`)
	}
	return u
}

func longRun(worker string) string { return "long-" + worker }

// restartAs replaces a node's program: "edri-server" is today's, and harness.BuildReleased names a release's.
func (u *upgrade) restartAs(n *cluster.Node, program string, args ...string) {
	u.t.Helper()
	harness.RestartAs(u.t, harness.Within(u.t, time.Minute), n, program, args...)
}

// awaitLevel waits until each node reports the feature level.
func (u *upgrade) awaitLevel(level uint32) {
	u.t.Helper()
	for _, n := range u.nodes {
		awaitLevelAt(u.t, n, level)
	}
}

// awaitLevelAt waits until a node reports the feature level. It fails at once for a higher level.
func awaitLevelAt(t *testing.T, n *cluster.Node, level uint32) {
	t.Helper()
	ctx := harness.Within(t, 30*time.Second)
	harness.WaitUntil(t, ctx, func() bool {
		s, err := n.Status(ctx)
		if err == nil && s.FeatureLevel > level {
			t.Fatalf("%s has feature level %d, want %d", n.Name, s.FeatureLevel, level)
		}
		return err == nil && s.FeatureLevel == level
	})
}

// ordersPerPhase is more than one, because a client's first order may have begun in the phase before.
const ordersPerPhase = 4

// work waits until each client has finished more orders, and the handlers have handled them. Then it counts the
// events of all orders so far.
func (u *upgrade) work(phase string) {
	u.t.Helper()
	u.t.Log(phase)
	before := u.load.finishedByClient()
	for _, client := range clients {
		u.load.await(client+" to finish more orders", func() bool {
			return u.load.finishedByClient()[client] >= before[client]+ordersPerPhase
		})
	}
	u.count(u.load.finishedOrders(), u.nodes[0])
}

// finish ends the runs that have been open from the beginning, and counts the events at each node.
func (u *upgrade) finish() {
	u.t.Helper()
	orders := u.load.finishedOrders()
	for _, worker := range workers {
		id := longRun(worker)
		u.load.edri("events", "append", "--stream", "load/placed", "--type", worker+".placed", "--data", `{"id":"`+id+`"}`)
		u.load.edri("workflow", "signal", id, "approved", "--input", `"yes"`)
		u.load.edri("workflow", "wait", id)
		orders = append(orders, id)
	}
	for _, n := range u.nodes {
		u.count(orders, n)
	}
	u.t.Logf("finished orders: %v", u.load.finishedByClient())
}

// count fails if a node lacks an event of the finished orders, or has any event twice.
func (u *upgrade) count(finished []string, n *cluster.Node) {
	u.t.Helper()
	u.load.await("the handlers", func() bool {
		stored := parseOrderEvents(u.t, u.load.edri("--server", n.URL(), "events", "query",
			"--stream-prefix", "load/", "--consistency", "linearizable", "-o", "jsonl"))
		wrong, unhandled := stored.compare(finished)
		if len(wrong) > 0 {
			u.t.Fatalf("at %s: %q", n.Name, wrong)
		}
		return unhandled == 0
	})
}
