package nodes_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// One node executes a command otherwise than its peers, and stores the result with sound
// checksums. See integration/trial.
func TestANodeWhoseStateDiffersStopsAndIsReplaced(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	// A checkpoint in a second or so; in a second at most 16, or nodes could not
	// find one that they have both kept.
	c := harness.Prepare(t, 3, "--trial-level", nextLevel, "--trial-hash-interval", "500")
	wrong := c.Nodes()[2]
	for _, n := range c.Nodes() {
		n.SetProgram("trial")
	}
	wrong.SetArgs(func(args []string) []string { return append(args, "--trial-wrong") })
	ctx := harness.Within(t, 90*time.Second)
	harness.Must(t, c.StartAll(ctx))
	w, l := harness.StartLoad(t, c, 4)

	if code, err := wrong.WaitExit(ctx); code != 11 || err != nil {
		t.Fatalf("the node that is wrong ended with exit code %d, %v; want 11", code, err)
	}
	harness.WaitLogged(t, ctx, wrong, "the state differs from that of a majority")

	// It stays wrong, also with a sound binary: its stored state differs.
	wrong.SetArgs(func(args []string) []string { return args[:len(args)-1] })
	harness.Must(t, wrong.Start())
	if code, err := wrong.WaitExit(ctx); code != 11 || err != nil {
		t.Fatalf("started again it ended with exit code %d, %v; want 11", code, err)
	}

	// The others go on, and say why. A busy node may hear it only at the second start.
	harness.Must(t, w.WaitFor(ctx, 200))
	for _, n := range c.Followers(wrong) {
		waitAlarm(t, ctx, n, "the states differ at entry")
		if got := harness.MetricOf(t, ctx, n, "edri_state_diverged", ""); got != 1 {
			t.Errorf("%s measures state_diverged %v, want 1", n.Name, got)
		}
	}
	if status := harness.Edri(t, c.Nodes()[0].URL(), nil, "cluster", "status").Stdout; !strings.Contains(status, "ALARM: the states differ") {
		t.Errorf("cluster status does not tell:\n%s", status)
	}

	// So the alarm stays, however long ago it was, and when the others are started
	// again: they have no checkpoint of then any more.
	harness.Restart(t, ctx, c.Nodes()[0])
	for _, n := range c.Nodes()[:2] {
		waitAlarm(t, ctx, n, "the states differ at entry")
	}

	// Replaced, it is one of the cluster again.
	harness.Must(t, os.RemoveAll(wrong.DataDir))
	if replace := harness.Edri(t, c.Nodes()[0].URL(), nil, "cluster", "replace", wrong.Name); replace.Code != 0 {
		t.Fatalf("replace: exit code %d: %s", replace.Code, replace.Stderr)
	}
	harness.Must(t, wrong.Start())
	harness.Must(t, c.WaitReady(ctx))
	harness.Must(t, w.WaitFor(ctx, 2000)) // checkpoints of the new node, too
	for _, n := range c.Nodes() {
		harness.WaitUntil(t, ctx, func() bool {
			s, err := n.Status(ctx)
			return err == nil && len(s.Alarms) == 0 && !s.Diverged
		})
	}
	harness.StopLoad(t, w)
	harness.CheckHistories(t, c, l)
}
