package nodes_test

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

var nextLevel = fmt.Sprint(harness.Level + 1)

// A version that is to come knows a command that edri-server does not, and every
// node of it sends that all the time. See integration/trial.
func TestRollingUpgradeNeverMeetsAnUnknownCommand(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, 90*time.Second)
	w, l := harness.StartLoad(t, c, 4)
	harness.Must(t, w.WaitFor(ctx, 100))

	nodes := c.Nodes()
	for i, n := range nodes {
		harness.RestartAs(t, ctx, n, "trial", "--trial-level", nextLevel)
		harness.Must(t, w.WaitFor(ctx, 100))
		if i < len(nodes)-1 {
			harness.WaitLogged(t, ctx, n, fmt.Sprintf("newer command refused: invalid: the commit needs feature level %d and the cluster has %d", harness.Level+1, harness.Level))
			harness.ExpectLevel(t, ctx, nodes, harness.Level)
		}
	}
	for _, n := range nodes {
		harness.WaitLogged(t, ctx, n, "newer command executed")
	}
	harness.ExpectLevel(t, ctx, nodes, harness.Level+1)
	t.Logf("edri cluster status:\n%s", harness.Edri(t, nodes[0].URL(), nil, "cluster", "status").Stdout)

	// The older binary is told that it is too old, as an earlier member and as a new one.
	first := nodes[0]
	if code, err := first.Terminate(ctx); code != 0 || err != nil {
		t.Fatalf("stop %s: exit code %d, %v", first.Name, code, err)
	}
	first.SetProgram("edri-server")
	args := withoutTrial(first)
	expectTooOld(t, ctx, first)
	first.SetArgs(func(args []string) []string {
		return append(without(args, "--peers"), "--node-id", "n4", "--data-dir", first.DataDir+"-n4", "--join", nodes[1].URL())
	})
	expectTooOld(t, ctx, first)

	first.SetProgram("trial")
	first.SetArgs(func([]string) []string { return append(args, "--trial-level", nextLevel) })
	harness.Must(t, first.Start())
	harness.Must(t, first.WaitReady(ctx))
	harness.StopLoad(t, w)
	harness.CheckHistories(t, c, l)
}

// withoutTrial takes the trial's flags from a node's arguments, and returns the rest.
func withoutTrial(n *cluster.Node) (rest []string) {
	n.SetArgs(func(args []string) []string {
		rest = without(args, "--trial-level")
		return rest
	})
	return append([]string(nil), rest...)
}

// without takes a flag and its value out.
func without(args []string, flag string) []string {
	var rest []string
	for i := 0; i < len(args); i++ {
		if args[i] == flag {
			i++
			continue
		}
		rest = append(rest, args[i])
	}
	return rest
}

func expectTooOld(t *testing.T, ctx context.Context, n *cluster.Node) {
	t.Helper()
	before := len(harness.LogOf(t, n))
	harness.Must(t, n.Start())
	if code, err := n.WaitExit(ctx); code != 12 || err != nil {
		t.Fatalf("the older binary ended with exit code %d, %v; want 12", code, err)
	}
	said := harness.LogOf(t, n)[before:]
	if !bytes.Contains(said, fmt.Appendf(nil, "the cluster has feature level %d, this binary knows up to %d: run a newer one", harness.Level+1, harness.Level)) {
		t.Errorf("the older binary does not say what it is:\n%s", said)
	}
	t.Logf("%s", said[bytes.LastIndexByte(bytes.TrimSpace(said), '\n')+1:])
}
