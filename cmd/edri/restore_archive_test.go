package main

import (
	"archive/zip"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/server/backups"
)

var saveArchive = flag.Bool("save-archive", false, "write the archive of the open feature level into testdata/archives")

// awaitCatalog waits until the only epoch in a folder meets a condition.
func (r *restorable) awaitCatalog(place string, ready func(*archive.Catalog) bool) {
	r.Helper()
	store := sure(objects.Open(place, objects.S3Config{}))
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); <-time.After(20 * time.Millisecond) {
		if catalogs := sure(archive.List(r.Context(), store)); len(catalogs) == 1 && ready(catalogs[0]) {
			return
		}
	}
	r.Fatal("the archive does not get there")
}

// appendArchived appends the first event of a stream, and returns its position once the archive has it.
func (r *restorable) appendArchived(place, stream string) (position event.Position) {
	r.says(exitOK, "events append --type note --data hello --stream "+stream)
	for e, err := range r.client(io.Discard).Read(r.Context(), client.Query{Stream: stream}) {
		position = sure(e, err).Position
	}
	r.awaitCatalog(place, func(c *archive.Catalog) bool { return c.End().Position >= position })
	return position
}

func (r *restorable) beginWork() {
	r.says(exitOK, "kv put colour green")
	r.says(exitOK, "events append --type reminder --stream reminders --deliver-at 2100-01-01")
	r.says(exitOK, "schedule create jubilee --at 2100-01-01 --type party")
	r.says(exitOK, "subscriptions create billing --from now --type order")
	r.says(exitOK, "events append --type order --stream order/1")
	r.says(exitOK, "subscriptions consume billing --limit 1", "order/1")
	r.says(exitOK, "events append --type order --stream order/2")
	r.startRuns("run-1")
}

// expectWork looks for all that beginWork has left.
func (r *restorable) expectWork() {
	r.says(exitOK, "events query --stream large", "large")
	r.says(exitOK, "kv get colour", "green")
	r.says(exitOK, "events delayed list", "reminders")
	r.says(exitOK, "schedule list", "jubilee")
	r.says(exitOK, "subscriptions consume billing --limit 1", "order/2")
	r.says(exitOK, "workflow show run-1", "running")
}

func TestARestoreToATimeUndoesMistakes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	r, place := emptyMachine(t), t.TempDir()
	r.settings = map[string]string{"archive": place, "archive-lag": "100ms", "segment-bytes": "64KiB"}
	r.start(t.TempDir())
	r.awaitCatalog(place, func(c *archive.Catalog) bool { return len(c.Bases) > 0 })
	secret := r.appendArchived(place, "secret")
	r.says(exitOK, "events append --type note --stream large --data "+strings.Repeat("x", 50<<10))
	r.says(exitOK, "streams purge secret --before 2")
	r.says(exitOK, "retention erase --no-wait")
	r.awaitCatalog(place, func(c *archive.Catalog) bool { return c.Bases[len(c.Bases)-1].Erasure > 0 })
	r.beginWork()
	r.appendArchived(place, "good")
	if *saveArchive {
		saveGoldenArchive(t, place)
	}
	before := time.Now().In(time.FixedZone("", -5*3600)).Format(time.RFC3339Nano)
	r.says(exitOK, "kv put colour red")
	r.says(exitOK, "subscriptions consume billing --limit 1", "order/2")
	r.says(exitOK, "schedule rm jubilee")
	r.says(exitOK, "workflow terminate run-1")
	r.appendArchived(place, "bad")
	r.says(exitOK, "archive verify --quiet", "sound")

	old := r.client(io.Discard)
	for e, err := range old.Read(t.Context(), client.Query{Stream: "bad"}) {
		sure(e, err)
	}
	r.restore("--archive "+place+" --at "+before, "edri archive resume")
	r.expectWork()
	r.awaits(exitAlarm, "archive verify --quiet", "writes do not reach the archive")
	r.says(exitOK, "events append --type other --stream bad --expected 0")
	_, err := old.Commit(t.Context(), client.AppendOp("bad", 1, event.Event{Source: "/s", Type: "note"}))
	if event.CodeOf(err) != event.CodeEpochChanged {
		t.Errorf("a revision from before the restore gives %v", err)
	}
	r.restore(fmt.Sprintf("--archive %s --at %d", place, secret), "erase them again")
	r.says(exitOK, "events query --stream secret", "hello")
}

func saveGoldenArchive(t *testing.T, place string) {
	file := sure(os.Create(fmt.Sprintf("testdata/archives/level%d.zip", feature.Newest)))
	w := zip.NewWriter(file)
	if err := errors.Join(w.AddFS(os.DirFS(place)), w.Close(), file.Close()); err != nil {
		t.Fatal(err)
	}
}

// goldenArchive unpacks the archive that a node of a feature level has written.
func goldenArchive(t *testing.T, level uint32) string {
	place, packed := t.TempDir(), sure(zip.OpenReader(fmt.Sprintf("testdata/archives/level%d.zip", level)))
	if err := errors.Join(os.CopyFS(place, packed), packed.Close()); err != nil {
		t.Fatal(err)
	}
	return place
}

// The archive of a released level never changes. Write the archive of the open level with:
//
//	go test ./cmd/edri -run TestARestoreToATimeUndoesMistakes -save-archive
func TestTheArchiveOfEachLevelRestores(t *testing.T) {
	t.Parallel()
	for level := uint32(feature.Archive); level <= feature.Newest; level++ {
		r, place := emptyMachine(t), goldenArchive(t, level)
		verified, err := backups.VerifyArchive(t.Context(), backups.VerifyArchiveOptions{Archive: backups.ArchiveOptions{Place: place}})
		if err != nil || verified.Restored.Hashes == 0 {
			t.Fatalf("level %d: %v, %+v; see this test's comment", level, err, verified)
		}
		r.restore("--archive " + place)
		r.expectWork()
	}
}

func TestARestoreSaysWhetherItHoldsTheLevel(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint32]string{
		feature.Archive: fmt.Sprintf("The data has feature level %d.", feature.Floor),
		feature.Newest:  fmt.Sprintf("already had feature level %d", feature.Newest),
	} {
		r := emptyMachine(t)
		r.says(exitOK, r.restoreInto(t.TempDir(), "--hold-feature-level --archive "+goldenArchive(t, level)), want)
	}
}

func TestARefusedRestoreLeavesTheDirectoryForTheNext(t *testing.T) {
	t.Parallel()
	r, place := emptyMachine(t), goldenArchive(t, feature.Archive)
	restore := "restore --quiet --data-dir " + t.TempDir()
	r.says(exitUsage, restore, "either a backup file or an archive")
	r.says(exitUsage, restore+" monday.edri --at 7", "need an archive")
	r.says(exitNotFound, restore+" --archive "+t.TempDir(), "no base")
	restore += " --archive " + place
	r.says(exitUsage, restore+" monday.edri", "either a backup file or an archive")
	r.says(exitUsage, restore+" --at 2026-12-18T14:31:00", "no time zone")
	r.says(exitUsage, restore+" --at 2026-12-18", "no time zone")
	r.says(exitUsage, restore+" --at=", "give a time")
	r.says(exitUsage, restore+" --at 0", "positions begin at 1")
	r.says(exitUsage, restore+" --epoch 7", "configuration: ", "hexadecimal")
	r.says(exitNotFound, restore+" --epoch "+event.Epoch{7}.String(), "It has:\n  ")
	r.says(exitConflict, restore+" --at 0001-01-01T00:00:00Z", "before the oldest base")
	r.says(exitConflict, restore+" --at 2999-01-01T00:00:00Z", "in the future", "last position within reach")
	r.says(exitConflict, restore+" --at 1000000", "after the archive's last write")

	entries := sure(filepath.Glob(place + "/*/entries/*"))
	if err := os.Truncate(entries[len(entries)-1], 70); err != nil {
		t.Fatal(err)
	}
	temp := t.TempDir()
	r.says(exitDamage, "archive verify --quiet --temp-dir "+temp+" --archive "+place, "last position within reach")
	if left := sure(os.ReadDir(temp)); len(left) > 0 {
		t.Errorf("verify has left %v", left)
	}
	_, reach, _ := strings.Cut(r.says(exitConflict, restore, "within reach is "), "within reach is ")
	position := strings.Fields(reach)[0]
	r.says(exitOK, restore+" --at "+position, ", position "+position+"\n")
}

func TestACrashWhileRestoringAnArchiveLeavesTheMarker(t *testing.T) {
	t.Parallel()
	place := goldenArchive(t, feature.Archive)
	for crashAt := int32(1); ; crashAt += 3 {
		dir := t.TempDir()
		var steps atomic.Int32
		_, err := backups.Restore(t.Context(), backups.RestoreOptions{
			Archive: backups.ArchiveOptions{Place: place}, DataDir: dir, NodeID: "n1", RaftAdvertise: "127.0.0.1:1",
			Seam: func(s fault.Step) error {
				if strings.Contains(s.Path, "data-000001") && steps.Add(1) >= crashAt {
					return errors.New("the process has ended")
				}
				return nil
			},
		})
		_, missing := os.Stat(filepath.Join(dir, "RESTORING"))
		if crashed := steps.Load() >= crashAt; crashed != (err != nil) || crashed != (missing == nil) {
			t.Fatalf("step %d: the restore gives %v, and RESTORING %v", crashAt, err, missing)
		}
		if err == nil && crashAt > 1 {
			return
		}
	}
}
