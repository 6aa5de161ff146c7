package harness

import (
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/ledger"
	"github.com/edri-io/edri/integration/workload"
)

// LastPosition is the highest position that any node has applied.
func LastPosition(t *testing.T, c *cluster.Cluster) uint64 {
	t.Helper()
	last := uint64(0)
	for _, n := range c.Nodes() {
		s, err := n.Status(Within(t, 10*time.Second))
		Must(t, err)
		last = max(last, s.LastPosition)
	}
	return last
}

func WaitLast(t *testing.T, c *cluster.Cluster, position uint64) {
	t.Helper()
	for _, n := range c.Nodes() {
		Must(t, n.WaitPosition(Within(t, time.Minute), position))
	}
}

func NotLeader(t *testing.T, c *cluster.Cluster) *cluster.Node {
	t.Helper()
	lead := Leader(t, c)
	for _, n := range c.Nodes() {
		if n != lead {
			return n
		}
	}
	t.Fatal("no follower")
	return nil
}

func Histories(t *testing.T, c *cluster.Cluster) []ledger.History {
	t.Helper()
	all, err := workload.Histories(Within(t, time.Minute), c.Nodes())
	Must(t, err)
	return all
}
