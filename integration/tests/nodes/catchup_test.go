package nodes_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/ledger"
	"github.com/edri-io/edri/internal/base/slow"
)

// With a short log and small segments, a follower that was away finds the entries that it
// lacks gone from the leader's log, and gets a snapshot with sealed segments.
func TestFollowerThatWasLongAwayIsBroughtUpBySnapshot(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3, "--snapshot-log-bytes", "1MiB", "--trailing-log-bytes", "1MiB", "--segment-bytes", "1MiB")
	ctx := harness.Within(t, 2*time.Minute)
	l := ledger.New()
	appendLarge(t, c, l, "before", 5)
	leading := harness.Leader(t, c)
	away := c.Followers(leading)[0]
	harness.Must(t, away.Kill())
	// The leader keeps some entries behind a truncation, fewer than these.
	appendLarge(t, c, l, "meanwhile", 100)
	harness.WaitUntil(t, ctx, func() bool { return truncations(t, leading) > 0 })
	appendLarge(t, c, l, "after", 100)
	harness.Must(t, away.Start())
	harness.Must(t, away.WaitReady(ctx))
	harness.CheckHistories(t, c, l)

	// The old generation is gone, and the new one survives a restart.
	harness.Must(t, away.Kill())
	harness.Must(t, away.Start())
	harness.Must(t, away.WaitReady(ctx))
	harness.CheckHistories(t, c, l)
	generations, err := filepath.Glob(filepath.Join(away.DataDir, "data-*"))
	harness.Must(t, err)
	if len(generations) != 1 || filepath.Base(generations[0]) == "data-000001" {
		t.Errorf("generations %v: want one, and not the first: was there no snapshot?", generations)
	}
}

// truncations counts how often a node says that it cut the head of its Raft log.
func truncations(t *testing.T, n *cluster.Node) int {
	t.Helper()
	written, err := os.ReadFile(n.LogPath)
	harness.Must(t, err)
	return bytes.Count(written, []byte("compacting logs"))
}

// appendLarge appends n events of 50 KiB.
func appendLarge(t *testing.T, c *cluster.Cluster, l *ledger.Ledger, name string, n int) {
	t.Helper()
	ctx := harness.Within(t, time.Minute)
	w, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	defer w.Close()
	for i := range n {
		e := event.Event{
			ID: fmt.Sprintf("%s-%d", name, i), Source: "/integration/large", Type: "test.large",
			Subject: name, Data: make([]byte, 50<<10),
		}
		l.Sent(e)
		done, err := w.Append(ctx, "", event.ExpectAny, e)
		harness.Must(t, err)
		l.Acknowledged(ledger.Key{Source: e.Source, ID: e.ID}, done.Position, done.Revision)
	}
}
