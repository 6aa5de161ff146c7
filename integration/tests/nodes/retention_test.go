package nodes_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/ledger"
	"github.com/edri-io/edri/integration/workload"
	"github.com/edri-io/edri/internal/base/slow"
)

// Retention goes on while nodes are killed, the leader and others in turn. The remaining
// history begins at the same position everywhere, is whole, and nothing else takes space.
// The same holds for a backup, and for a cluster that grows from the restored node.
func TestRetentionUnderKills(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3, "--segment-bytes", "512KiB")
	ctx := harness.Within(t, 2*time.Minute)
	const kept = 500
	setRetention(t, c, "--events", fmt.Sprint(kept))
	w, l := harness.StartLoad(t, c, 16)
	for range 2 {
		killed := harness.Leader(t, c)
		for _, n := range []*cluster.Node{killed, c.Followers(killed)[0]} {
			before := firstLeft(t, ctx, c)
			harness.Must(t, n.Kill())
			harness.Must(t, w.WaitFor(ctx, 5000))
			harness.WaitUntil(t, ctx, func() bool { return firstLeft(t, ctx, c) > before })
			harness.Must(t, n.Start())
			harness.Must(t, n.WaitReady(ctx))
		}
	}
	harness.StopLoad(t, w)
	first := waitFirst(t, ctx, c, event.Position(harness.LastPosition(t, c))-kept+1)
	harness.CheckHistories(t, c, l)
	for _, n := range c.Nodes() {
		// The one that is written, the one that first stands in, and one between.
		harness.WaitUntil(t, ctx, func() bool { return len(filesLike(t, n.DataDir, "*.seg")) <= 3 })
		ended(t, n, first-1, first)
	}

	backup := filepath.Join(t.TempDir(), "kept.edri")
	takeBackup(t, c, harness.NotLeader(t, c), backup)
	r := harness.Prepare(t, 1)
	n := r.Nodes()[0]
	out := harness.Edri(t, "", nil, "restore", backup, "--data-dir", n.DataDir, "--node-id", n.Name, "--raft-advertise", n.Raft, "--quiet")
	if out.Code != 0 {
		t.Fatalf("restore: exit code %d, %s", out.Code, out.Stderr)
	}
	harness.Must(t, r.StartAll(ctx))
	harness.Must(t, r.WaitReady(ctx))
	ended(t, n, first-1, first)
	harness.CheckHistories(t, r, l)
	harness.Must(t, r.AllowGrowth(ctx))
	for range 2 {
		_, err := r.Join()
		harness.Must(t, err)
	}
	again, err := workload.Start(t.Context(), workload.Config{Servers: r.URLs(), Writers: 8, Ledger: l})
	harness.Must(t, err)
	waitVoters(t, ctx, r, 3)
	harness.Must(t, again.WaitFor(ctx, 1000))
	harness.Must(t, n.Kill()) // who was restored is not needed any more
	harness.Must(t, again.WaitFor(ctx, 1000))
	harness.Must(t, n.Start())
	harness.Must(t, r.WaitReady(ctx))
	harness.StopLoad(t, again)
	waitFirst(t, ctx, r, event.Position(harness.LastPosition(t, r))-kept+1)
	harness.CheckHistories(t, r, l)
}

// A follower was away until all that it lacks was ended: it is brought up by a
// snapshot that begins where the history does.
func TestFollowerComesBackAfterWhatItLacksWasEnded(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3, "--snapshot-log-bytes", "1MiB", "--trailing-log-bytes", "1MiB", "--segment-bytes", "1MiB")
	ctx := harness.Within(t, 2*time.Minute)
	l := ledger.New()
	appendLarge(t, c, l, "before", 5)
	leading := harness.Leader(t, c)
	away := c.Followers(leading)[0]
	harness.Must(t, away.Kill())
	appendLarge(t, c, l, "meanwhile", 200)
	setRetention(t, c, "--events", "20")
	harness.WaitUntil(t, ctx, func() bool { return firstLeft(t, ctx, c) == 186 && truncations(t, leading) > 0 })
	harness.Must(t, away.Start())
	harness.Must(t, away.WaitReady(ctx))
	harness.CheckHistories(t, c, l)
	ended(t, away, 6, 186) // it never had that
	harness.Must(t, away.Kill())
	harness.Must(t, away.Start())
	harness.Must(t, away.WaitReady(ctx))
	harness.CheckHistories(t, c, l)
}

// A reader that is slower than retention is told which events it has missed: up to there
// it has seen every event.
func TestSlowTailIsToldOfWhatItMissed(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3, "--segment-bytes", "1MiB")
	ctx := harness.Within(t, time.Minute)
	slow, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	defer slow.Close()
	l := ledger.New()
	appendLarge(t, c, l, "seen", 1)
	tail := slow.OpenTail(ctx, client.Query{From: 1})
	defer tail.Close()
	if !tail.Next() {
		t.Fatalf("no first event: %v", tail.Err())
	}
	const many = 800 // 40 MB, more than the buffers between the reader and the journal
	appendLarge(t, c, l, "missed", many)
	setRetention(t, c, "--events", "5")
	harness.WaitUntil(t, ctx, func() bool { return firstLeft(t, ctx, c) == many-3 })
	seen := event.Position(1)
	for tail.Next() {
		if seen++; tail.Event().Position != seen {
			t.Fatalf("after position %d comes %d, without an error", seen-1, tail.Event().Position)
		}
	}
	e := (*event.Error)(nil)
	if !errors.As(tail.Err(), &e) || e.Code != event.CodeCompacted || e.First != many-3 {
		t.Fatalf("after position %d the tail ends with %v, want compacted with first %d", seen, tail.Err(), many-3)
	}
	t.Logf("compacted after position %d", seen)
	// It may go on where the history begins now.
	tail = slow.OpenTail(ctx, client.Query{From: e.First})
	defer tail.Close()
	if !tail.Next() || tail.Event().Position != e.First {
		t.Errorf("from %d on: %v, %v", e.First, tail.Event().Position, tail.Err())
	}
}

func setRetention(t *testing.T, c *cluster.Cluster, bounds ...string) {
	t.Helper()
	if out := harness.Edri(t, strings.Join(c.URLs(), ","), nil, append([]string{"retention", "set"}, bounds...)...); out.Code != 0 {
		t.Fatalf("set retention: exit code %d, %s", out.Code, out.Stderr)
	}
}

// firstLeft is the first position of the history, as the cluster has agreed on.
func firstLeft(t *testing.T, ctx context.Context, c *cluster.Cluster) event.Position {
	t.Helper()
	asking, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	defer asking.Close()
	r, err := asking.Retention(ctx, client.Linearizable)
	harness.Must(t, err)
	return r.First
}

// waitFirst waits until the history begins at a position on every node.
func waitFirst(t *testing.T, ctx context.Context, c *cluster.Cluster, want event.Position) event.Position {
	t.Helper()
	for _, n := range c.Nodes() {
		asking, err := client.New(client.Config{Servers: []string{n.URL()}})
		harness.Must(t, err)
		defer asking.Close()
		harness.WaitUntil(t, ctx, func() bool {
			r, err := asking.Retention(ctx, client.Stale)
			return err == nil && r.First == want
		})
	}
	return want
}

// ended checks that a node refuses a position that retention has ended.
func ended(t *testing.T, n *cluster.Node, position, first event.Position) {
	t.Helper()
	out := harness.Edri(t, n.URL(), nil, "events", "get", fmt.Sprint(position))
	if want := fmt.Sprintf("the journal begins at %d", first); out.Code != 1 || !strings.Contains(out.Stderr, want) {
		t.Errorf("position %d of %s: exit code %d, %s; want %q", position, n.Name, out.Code, out.Stderr, want)
	}
}
