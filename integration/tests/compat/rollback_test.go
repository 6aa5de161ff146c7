package compat_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
)

const holdFlag = "--hold-feature-level"

// Three nodes of the last release are upgraded with the setting hold-feature-level, and return to that release, while
// its clients work. If this test fails, today's code stores something that the release cannot read or replay.
func TestCompatAHeldUpgradeIsTakenBack(t *testing.T) {
	needsCompat(t)
	archive := t.TempDir()
	r := &rollback{upgrade: startUnderLoad(t, "--archive", archive)}
	r.release = harness.BuildReleased(t, harness.Within(t, compileTime), lastRelease.commit)
	r.workAtOldLevel("before the upgrade")
	for _, n := range r.nodes {
		r.restartAs(n, "edri-server", holdFlag)
		r.workAtOldLevel("after the upgrade of " + n.Name)
	}
	r.load.await("the status to name all holders", func() bool {
		_, holders, _ := strings.Cut(r.todaysEdri("cluster", "status"), "The feature level is held at")
		holders, _, _ = strings.Cut(holders, "\n")
		return !slices.ContainsFunc(r.nodes, func(n *cluster.Node) bool { return !strings.Contains(holders, n.Name) })
	})
	r.awaitTimedEvents(r.nodes[0]) // today's leader fires some of them
	r.workAtOldLevel("while the level is held")
	backup := filepath.Join(t.TempDir(), "held.edri")
	r.todaysEdri("backup", backup, "--quiet")
	backedUp := slices.Clone(r.names)

	for _, n := range r.nodes {
		n.SetArgs(func(args []string) []string {
			return slices.DeleteFunc(args, func(arg string) bool { return arg == holdFlag })
		})
		r.restartAs(n, r.release)
		r.workAtOldLevel("after the return of " + n.Name)
	}
	r.joinReleasedNode()
	r.finish()
	for _, n := range r.nodes {
		r.expectKeys(n, r.names)
		r.awaitTimedEvents(n)
	}
	r.compareStateHashes()
	r.expectArchiveReplays(archive)
	r.expectBackupOpens(backup, backedUp)
}

// rollback is an upgrade that also has keys, schedules and delayed events.
type rollback struct {
	*upgrade
	release string   // the program of the last release's node
	names   []string // each is the name of a key and of a schedule, and the stream of a delayed event
}

// firesPerSchedule is how often each schedule appends an event.
const firesPerSchedule = 3

// workAtOldLevel lets the clients work. The release's command line and today's each add a key, a schedule and a delayed
// event, whose times fall into the next phases.
func (r *rollback) workAtOldLevel(phase string) {
	r.t.Helper()
	for _, edri := range []func(...string) string{r.load.edri, r.todaysEdri} {
		name := fmt.Sprint("item", len(r.names))
		edri("kv", "put", name, name)
		edri("schedule", "create", name, "--every", "2s", "--limit", fmt.Sprint(firesPerSchedule), "--catch-up", "all",
			"--type", "fired", "--stream", "timed/fired/"+name)
		edri("events", "append", "--type", "due", "--stream", "timed/due/"+name, "--deliver-at", "5s")
		r.names = append(r.names, name)
	}
	r.work(phase)
	r.awaitLevel(lastRelease.level)
}

// todaysEdri runs today's command line, which must succeed, and returns its standard output.
func (r *rollback) todaysEdri(args ...string) string {
	r.t.Helper()
	out := harness.Edri(r.t, strings.Join(r.cluster.URLs(), ","), nil, args...)
	if out.Code != 0 {
		r.t.Fatalf("today's edri %q: %+v", args, out)
	}
	return out.Stdout
}

// joinReleasedNode adds an empty node of the release. The log is still whole, so the release itself applies every entry
// that today's nodes have written.
func (r *rollback) joinReleasedNode() {
	n, err := r.cluster.Add()
	harness.Must(r.t, err)
	n.SetProgram(r.release)
	harness.Must(r.t, n.Start())
	harness.Must(r.t, n.WaitReady(harness.Within(r.t, 2*time.Minute)))
	r.nodes = r.cluster.Nodes()
}

func (r *rollback) expectKeys(n *cluster.Node, names []string) {
	r.t.Helper()
	for _, name := range names {
		if got := strings.TrimSpace(r.load.edri("--server", n.URL(), "kv", "get", name)); got != name {
			r.t.Errorf("at %s the key %s has the value %q", n.Name, name, got)
		}
	}
}

// awaitTimedEvents waits until a node has the events of all schedules and all delayed events. None may be doubled.
func (r *rollback) awaitTimedEvents(n *cluster.Node) {
	r.t.Helper()
	r.load.await("the schedules and the delayed events", func() bool {
		stored := parseOrderEvents(r.t, r.load.edri("--server", n.URL(), "events", "query",
			"--stream-prefix", "timed/", "--consistency", "linearizable", "-o", "jsonl"))
		for _, name := range r.names {
			fired, due := stored[orderEvent{stream: "timed/fired/" + name}], stored[orderEvent{stream: "timed/due/" + name}]
			if fired > firesPerSchedule || due > 1 {
				r.t.Fatalf("at %s, %s has fired %d times, and its delayed event has come %d times", n.Name, name, fired, due)
			}
			if fired < firesPerSchedule || due < 1 {
				return false
			}
		}
		return true
	})
}

// compareStateHashes writes until the nodes have saved a new hash of their states. Each hash covers all earlier entries.
func (r *rollback) compareStateHashes() {
	r.t.Helper()
	ctx := harness.Within(r.t, 10*time.Minute)
	leader := harness.Leader(r.t, r.cluster)
	began, err := leader.Status(ctx)
	harness.Must(r.t, err)
	for round := 0; ; round++ {
		for i := range 200 {
			_ = postEvent(ctx, leader, "filler", fmt.Sprint(round, "-", i)) // a failed append only takes another round
		}
		harness.Must(r.t, ctx.Err())
		var hashes []cluster.Pulse
		for _, n := range r.nodes {
			if !n.Running() {
				r.t.Fatalf("%s has exited", n.Name)
			}
			if s, err := n.Status(ctx); err == nil && s.OwnPulse().StateIndex > began.AppliedIndex {
				hashes = append(hashes, s.OwnPulse())
			}
		}
		if len(hashes) < len(r.nodes) || slices.ContainsFunc(hashes, func(p cluster.Pulse) bool { return p.StateIndex != hashes[0].StateIndex }) {
			continue
		}
		r.t.Logf("state hashes: %+v", hashes)
		if len(slices.Compact(hashes)) != 1 {
			r.t.Error("the states of the nodes differ")
		}
		return
	}
}

// expectArchiveReplays lets the release replay the archive. That compares its state with the hashes of all leaders.
func (r *rollback) expectArchiveReplays(archive string) {
	r.t.Helper()
	out := r.load.edri("archive", "verify", "--archive", archive, "--quiet", "-o", "json")
	var verified struct{ Restored struct{ Hashes int } }
	harness.Must(r.t, json.Unmarshal([]byte(out), &verified))
	if verified.Restored.Hashes == 0 {
		r.t.Errorf("the release has compared no hashes of the archive: %s", out)
	}
}

// expectBackupOpens restores a backup with each command line, and starts the release's node on the result.
func (r *rollback) expectBackupOpens(backup string, keys []string) {
	r.t.Helper()
	withHold := func(args ...string) string { return r.todaysEdri(append(args, holdFlag)...) }
	for _, edri := range []func(...string) string{r.load.edri, withHold} {
		n := harness.Prepare(r.t, 1).Nodes()[0]
		edri("restore", backup, "--quiet", "--data-dir", n.DataDir, "--node-id", n.Name, "--raft-advertise", n.Raft)
		n.SetProgram(r.release)
		harness.Must(r.t, n.Start())
		harness.Must(r.t, n.WaitReady(harness.Within(r.t, time.Minute)))
		r.expectKeys(n, keys)
	}
}
