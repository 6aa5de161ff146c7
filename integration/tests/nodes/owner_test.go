package nodes_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// The marker of an erased customer is in no file of any node, although the leader was killed in each phase. It is only
// in the archive, which the receipt names. The neighbor's name begins with the customer's, and its data is unchanged.
func TestAnErasedOwnerIsInNoFileOfAnyNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	archive := t.TempDir()
	c := harness.Start(t, 3, "--segment-bytes", "64KiB", "--archive", archive, "--archive-lag", "100ms")
	ctx := harness.Within(t, time.Minute)
	api := harness.Connect(t, c.URLs()...)
	erased := customer{t, ctx, api, "customer/c-3", "Qx7ZpW3kVj9R"}
	neighbor := customer{t, ctx, api, "customer/c-30", "mB4tLy8HcN2d"}
	stopWorkers := startWorkers(t, ctx, api)
	neighbor.plant()
	erased.plant()
	awaitCompressedMarkers(erased, c.Nodes()[0])
	before := neighbor.everything()

	owner := api.Owner(erased.name)
	if _, err := owner.StartErasure(ctx, client.RefuseOpenRuns); event.CodeOf(err) != event.CodeCheckFailed {
		t.Fatalf("with an open run: got %v, want check_failed", err)
	}
	shown, err := owner.Show(ctx)
	harness.Must(t, err)
	_, err = owner.StartErasure(ctx, client.CancelOpenRuns)
	harness.Must(t, err)
	for _, phases := range [][]string{{"runs", "data"}, {"data", "disks"}, {"disks"}} {
		killLeaderIn(t, ctx, c, owner, phases)
	}
	receipt, err := owner.WaitErased(ctx, nil)
	harness.Must(t, err)

	// The search comes first, and the nodes stand still for it, so that nothing is erased after the receipt.
	for _, n := range c.Nodes() {
		harness.Must(t, n.Pause())
	}
	for _, n := range c.Nodes() {
		if found := searchFiles(t, erased.marker, n.DataDir, n.LogPath); len(found) > 0 {
			t.Errorf("%s still has the marker: %v", n.Name, found)
		}
		// Any erasure removes all events that were purged before.
		kept := placesIn(searchFiles(t, neighbor.marker, n.DataDir))
		if lost := missingFrom(kept, places); !slices.Equal(lost, []string{"purged_event"}) {
			t.Errorf("%s has lost the neighbor's marker of %v", n.Name, lost)
		}
	}
	for _, n := range c.Nodes() {
		harness.Must(t, n.Resume())
	}
	if receipt.Counts != shown.Counts {
		t.Errorf("the receipt counts %+v, and the dry run %+v", receipt.Counts, shown.Counts)
	}
	if u := receipt.Unreached[0]; u.Kind != "archive" || u.Until.Before(time.Now().Add(7*24*time.Hour)) {
		t.Errorf("the receipt begins with %+v, want the archive for more than a week", u)
	}
	audit, err := api.Get(ctx, receipt.Receipt, client.ReadOptions{Consistency: client.Linearizable})
	if err != nil || audit.Type != "edri.owner.erased" || !strings.Contains(string(audit.Data), `"kind":"archive"`) {
		t.Errorf("the receipt's event is %s %s, %v", audit.Type, audit.Data, err)
	}
	if after, err := owner.Show(ctx); err != nil || after.Counts != (client.OwnerCounts{}) {
		t.Errorf("the owner still has %+v, %v", after.Counts, err)
	}
	if after := neighbor.everything(); !slices.Equal(after, before) {
		t.Errorf("the neighbor has lost %q, and gained %q", missingFrom(after, before), missingFrom(before, after))
	}
	neighbor.finishOpenRun()
	stopWorkers()
}

// The backups are taken in the first phase, with all data, and in the last phase, when the data is only hidden.
func TestAnErasureOfAnOwnerFinishesInARestoredCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := harness.Within(t, 3*time.Minute), harness.Start(t, 1)
	n := c.Nodes()[0]
	api := harness.Connect(t, n.URL())
	erased := customer{t, ctx, api, "customer/c-3", "Qx7ZpW3kVj9R"}
	neighbor := customer{t, ctx, api, "customer/c-30", "mB4tLy8HcN2d"}
	stopWorkers := startWorkers(t, ctx, api)
	neighbor.plant()
	erased.plant()
	stopWorkers() // so the canceled run cannot end
	before := neighbor.everything()
	backUpAndRestore := func() client.Owner {
		backup := filepath.Join(t.TempDir(), "backup.edri")
		if out := harness.Edri(t, n.URL(), nil, "backup", backup); out.Code != 0 {
			t.Fatal(out.Stderr)
		}
		harness.Must(t, errors.Join(n.Kill(), os.RemoveAll(n.DataDir), c.Restore(ctx, n, backup), c.StartAll(ctx), c.WaitReady(ctx)))
		neighbor.api = harness.Connect(t, n.URL())
		return neighbor.api.Owner(erased.name)
	}

	_, err := api.Owner(erased.name).StartErasure(ctx, client.CancelOpenRuns)
	harness.Must(t, err)
	owner := backUpAndRestore()
	e, err := owner.Erasure(ctx)
	if err != nil || e.Phase != "runs" {
		t.Fatalf("the restored erasure is %+v, %v; want the phase runs", e, err)
	}
	runner, err := workflows.NewRunner(workflows.Config{}, waiting)
	harness.Must(t, err)
	working, stop := context.WithCancel(ctx)
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(working, neighbor.api) })
	for e.Position == 0 && err == nil {
		e, err = owner.Erasure(ctx)
	}
	stop()
	worker.Wait()
	harness.Must(t, err)

	owner = backUpAndRestore()
	e, err = owner.Erasure(ctx)
	t.Logf("the second backup has the phase %s, %v", e.Phase, err)
	receipt, err := owner.WaitErased(ctx, nil)
	if err != nil || receipt.Counts.Runs == 0 {
		t.Fatalf("the receipt is %+v, %v", receipt, err)
	}
	harness.Must(t, n.Pause())
	if found := searchFiles(t, erased.marker, n.DataDir, n.LogPath); len(found) > 0 {
		t.Errorf("the restored node still has the marker: %v", found)
	}
	harness.Must(t, n.Resume())
	if lost := missingFrom(neighbor.everything(), before); len(lost) > 0 {
		t.Errorf("the neighbor has lost %q", lost)
	}
}

func missingFrom(others, lines []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(others, line) })
}

// killLeaderIn kills the leader once the erasure is in one of the phases, and starts it again when it has a successor.
func killLeaderIn(t *testing.T, ctx context.Context, c *cluster.Cluster, owner client.Owner, phases []string) {
	t.Helper()
	leader := harness.Leader(t, c)
	var e client.OwnerErasure
	for !slices.Contains(phases, e.Phase) && !e.Done() {
		var err error
		e, err = owner.Erasure(ctx)
		if e.Blocked != "" {
			err = errors.New(e.Blocked)
		}
		harness.Must(t, err)
	}
	t.Logf("%s is killed in the phase %s", leader.Name, e.Phase)
	harness.Must(t, leader.Kill())
	harness.Leader(t, c)
	harness.Must(t, leader.Start())
	harness.Must(t, leader.WaitReady(ctx))
}

// awaitCompressedMarkers shows that the search works: it waits until a node's compressed rows have the marker of each
// place.
func awaitCompressedMarkers(c customer, n *cluster.Node) {
	_, err := c.api.Append(c.ctx, "filler", event.ExpectAny, event.Event{Source: "/test", Type: "filled", Data: make([]byte, 100<<10)})
	harness.Must(c.T, err)
	c.append("filler", "filled", "")
	for {
		harness.Must(c.T, n.Pause())
		found := searchFiles(c.T, c.marker, n.DataDir)
		harness.Must(c.T, n.Resume())
		// A delayed event is only in the state.
		maps.DeleteFunc(found, func(file string, _ []string) bool {
			return !strings.HasSuffix(file, compressedRows) && !strings.HasSuffix(file, "state.db")
		})
		inRows := maps.Clone(found)
		maps.DeleteFunc(inRows, func(file string, _ []string) bool { return !strings.HasSuffix(file, compressedRows) })
		if len(placesIn(found)) == len(places) && len(placesIn(inRows)) >= len(places)-1 {
			return
		}
		select {
		case <-c.ctx.Done():
			c.Fatalf("the files have the marker of %v, and compressed rows that of %v; want %v", placesIn(found), placesIn(inRows), places)
		case <-time.After(250 * time.Millisecond):
		}
	}
}

// everything returns all that clients can read of the customer's data.
func (c customer) everything() (lines []string) {
	add := func(value any, err error) {
		c.Helper()
		harness.Must(c.T, err)
		if line := fmt.Sprintf("%+v", value); strings.Contains(line, c.marker) || strings.Contains(line, c.name) {
			lines = append(lines, line)
		}
	}
	for e, err := range c.api.Read(c.ctx, client.Query{Consistency: client.Linearizable}) {
		add(fmt.Sprint(e.Position, e.Stream, e.Subject, string(e.Data)), err)
	}
	for k, err := range c.api.Bucket(bucket).List(c.ctx, "", client.KeyReadOptions{}) {
		harness.Must(c.T, err)
		history, _, err := c.api.Bucket(bucket).History(c.ctx, k.Key, client.KeyReadOptions{})
		for _, k := range history {
			add(fmt.Sprint(k.Key, k.Revision, string(k.Value)), err)
		}
	}
	for r, err := range c.api.ListRuns(c.ctx, "", client.ListOptions{}) {
		add(fmt.Sprint(r.ID, r.Number, r.Status, string(r.Memo)), err)
	}
	for d, err := range c.api.DelayedEvents(c.ctx, client.DelayedQuery{}) {
		add(string(d.Event.Data), err)
	}
	for d, err := range c.api.DeadLetters(c.ctx, "parks", client.Linearizable) {
		add(fmt.Sprint(d.Position, d.Attempts), err)
	}
	for b, err := range c.api.Blobs(c.ctx, "") {
		harness.Must(c.T, err)
		reader, err := c.api.OpenBlob(c.ctx, b.ID)
		harness.Must(c.T, err)
		content, err := io.ReadAll(reader)
		add(b.ID+strings.TrimSpace(string(content)), errors.Join(err, reader.Close()))
	}
	report, err := c.api.Owner(c.name).Show(c.ctx)
	add(fmt.Sprintf("%s: %+v", c.name, report.Counts), err)
	return lines
}
