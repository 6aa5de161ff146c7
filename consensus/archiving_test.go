package consensus_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
)

func TestAWriteIsArchivedWithinTheLagAndIdlenessWritesNothing(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		c.begin()
		for range 3 {
			c.write(1)
			time.Sleep(simLag + time.Millisecond)
			if got := int(c.catalog().End().Position); got != c.written {
				c.Errorf("after the lag the archive ends at position %d, want %d", got, c.written)
			}
		}
		time.Sleep(2 * time.Minute)
		before := c.objects()
		time.Sleep(5 * time.Minute)
		if after := c.objects(); !slices.Equal(after, before) {
			c.Errorf("an idle cluster has made %v of %v", after, before)
		}
		if p := c.leading().ArchiveProgress(); p.Lag != 0 || time.Since(time.Unix(0, p.Until)) > simLag || c.alarmed("n1", "archive") {
			c.Errorf("an idle archive is late: %+v", p)
		}
	})
}

func TestALeaderThatStopsArchivesItsLastWrites(t *testing.T) {
	withArchive(t, 1, func(c *archivedCluster) {
		c.begin()
		c.write(3)
		want := c.history("n1")
		c.endAll()
		c.expectRestore(0, want)
	})
}

func TestManyEntriesAreArchivedAtOnceInBoundedObjects(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		c.segmentBytes = 64 << 20
		c.adjust = func(_ string, cfg *consensus.Config) { cfg.Archive.Lag = time.Hour }
		c.startAll()
		c.eventually("there is a base", func() bool { return len(c.catalog().Bases) > 0 })
		c.bucket.Set(objectstest.Away)
		for i := range 20 {
			c.must(alone(addContent("s", fmt.Sprint(i), strings.Repeat("x", 1<<20))))
		}
		c.bucket.heal()
		c.eventually("entries are uploaded", func() bool { return len(c.catalog().Entries) > 0 })
		want := c.history("n1")
		if first := c.catalog().Entries[0]; first.Position == 20 || first.Stamp == 0 {
			c.Errorf("the first object is %v, want a part of the entries with its time", first)
		}
		c.endAll()
		c.expectRestore(0, want)
	})
}

func TestWritesGoOnBesideAFailingArchive(t *testing.T) {
	slow.Test(t)
	for cause, fault := range map[string]objectstest.Fault{
		"deadline exceeded": objectstest.Hangs, "no space": objectstest.Full,
		"permission denied": objectstest.Refuses, "unavailable": objectstest.Away,
	} {
		t.Run(cause, func(t *testing.T) {
			withArchive(t, 1, func(c *archivedCluster) {
				c.begin()
				c.bucket.Set(fault)
				c.write(40)
				time.Sleep(50 * time.Second)
				if c.alarmed("n1", "lacks the writes") {
					c.Error("there is an alarm before a write is a minute late")
				}
				began := time.Now()
				c.write(1)
				if took := time.Since(began); took > 100*time.Millisecond {
					c.Errorf("a write took %v", took)
				}
				time.Sleep(12 * time.Second)
				p := c.leading().ArchiveProgress()
				if !c.alarmed("n1", "lacks the writes") || !strings.Contains(p.Problem, cause) || p.Lag < time.Minute || p.HeldBytes < 40<<10 {
					c.Errorf("no alarm, or a wrong progress: %+v", p)
				}
				c.bucket.heal()
				c.expectArchived(0)
				c.eventually("the alarm ends", func() bool { return !c.alarmed("n1", "lacks the writes") })
			})
		})
	}
}

func TestTheNextLeaderFinishesTheArchiveAfterACrash(t *testing.T) {
	slow.Test(t)
	for name, hang := range map[string]func(*simBucket){
		"before entries":       func(b *simBucket) { b.hangsPut.Store(archive.Entries) },
		"within a segment":     func(b *simBucket) { b.hangsPut.Store(archive.Segment) },
		"before a segment row": func(b *simBucket) { b.hangsGet.Store(archive.Segment) },
		"within a base":        func(b *simBucket) { b.hangsPut.Store(archive.Base) },
	} {
		t.Run(name, func(t *testing.T) {
			withArchive(t, 3, func(c *archivedCluster) {
				if name != "within a base" {
					c.begin()
				}
				hang(c.bucket)
				c.startAll()
				c.write(40)
				c.eventually("an upload hangs", func() bool { return c.bucket.met.Load() > 0 })
				if rows := c.rows(); strings.Contains(name, "segment") && len(rows) > 0 {
					c.Errorf("an unfinished segment has a row: %v", rows)
				}
				if p := c.leading().ArchiveProgress(); name == "within a base" && p.Phase != "waiting" {
					c.Errorf("an unfinished base counts: %+v", p)
				}
				c.end(c.leader(), true)
				c.bucket.heal()
				c.eventually("the segment has a row", func() bool { return len(c.rows()) == 1 })
				c.expectArchived(0)
			})
		})
	}
}

func TestAnArchivedSegmentThatReadsBackWrongGetsNoRow(t *testing.T) {
	withArchive(t, 1, func(c *archivedCluster) {
		c.begin()
		c.bucket.changesGet.Store(archive.Segment)
		c.write(40)
		time.Sleep(70 * time.Second)
		if rows := c.rows(); len(rows) > 0 || !c.alarmed("n1", "read back") {
			c.Errorf("the rows are %v, want none and an alarm", rows)
		}
		if left := c.catalog().Segments; len(left) > 1 {
			c.Errorf("the failed tries have left %d segments", len(left))
		}
		c.expectArchived(0)
	})
}

func TestTheArchiveGetsABaseDailyAndAfterManyEntries(t *testing.T) {
	withArchive(t, 1, func(c *archivedCluster) {
		var days atomic.Int64
		c.adjust = func(_ string, cfg *consensus.Config) {
			cfg.Clock = func() time.Time { return time.Now().AddDate(0, 0, int(days.Load())) }
		}
		expectBases := func(want int) {
			c.Helper()
			time.Sleep(10 * time.Second)
			if got := c.catalog().Bases; len(got) != want {
				c.Fatalf("the bases are %v, want %d", got, want)
			}
		}
		c.begin()
		c.write(1)
		expectBases(1)
		noise := make([]byte, 4*c.catalog().Bases[0].Size)
		_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
		c.must(alone(addContent("s", "noise", fmt.Sprintf("%x", noise))))
		expectBases(2)
		c.write(1)
		expectBases(2)
		days.Add(2)
		c.write(1)
		expectBases(3)
		if bases := c.catalog().Bases; bases[2].Size >= bases[1].Size {
			c.Errorf("the last base has %d bytes, so it has the archived segments", bases[2].Size)
		}
		c.expectArchived(0)
	})
}

func TestAHangingBaseOfTheArchiveDelaysNoBackupAndNoErasure(t *testing.T) {
	withArchive(t, 1, func(c *archivedCluster) {
		c.bucket.hangsPut.Store(archive.Base)
		c.startAll()
		c.write(2)
		c.eventually("a base hangs", func() bool { return c.bucket.met.Load() > 0 })
		c.bucket.heal()
		c.check(c.leading().Backup(c.Context(), consensus.BackupRequest{}, io.Discard))
		position, err := c.leading().Erase(c.Context())
		c.check(err)
		c.eventually("the erasure is done", func() bool { return c.erased(position) })
		c.expectArchived(0)
	})
}

// The history has plain segments by then, which the leader packs and uploads in order.
func TestTheArchiveOfOldDataBeginsAfterTheUpgrade(t *testing.T) {
	slow.Test(t)
	withArchive(t, 3, func(c *archivedCluster) {
		c.segmentBytes = 96 << 10
		c.adjust = func(_ string, cfg *consensus.Config) { cfg.FeatureLevel = plainLevel }
		c.startAll()
		c.write(300)
		c.endAll()
		c.adjust = func(string, *consensus.Config) {}
		c.startAll()
		for began := time.Now(); len(c.leading().PackedSegments()) == 0 && time.Since(began) < time.Minute; {
			time.Sleep(time.Millisecond)
		}
		if packed := c.leading().PackedSegments(); len(packed) != 1 || packed[0].First != 1 {
			c.Errorf("the leader has packed %v first, want the oldest segment", packed)
		}
		c.eventually("the segments have rows", func() bool { return len(c.rows()) == 3 })
		c.expectArchived(0)
	})
}

func TestARestoredClusterWritesNothingToTheArchive(t *testing.T) {
	withArchive(t, 1, func(c *archivedCluster) {
		c.begin()
		c.write(1)
		c.endAll()
		before := c.objects()
		c.dir = c.restoreTo(0).dir
		c.startAll()
		c.write(40)
		time.Sleep(time.Minute)
		if p := c.leading().ArchiveProgress(); p.Phase != "restored" || p.HeldBytes > 0 || !c.alarmed("n1", "edri archive resume") {
			c.Errorf("no alarm, or a wrong progress: %+v", p)
		}
		if after := c.objects(); !slices.Equal(after, before) {
			c.Errorf("it has made %v of %v", after, before)
		}
	})
}

func TestANodeWithAnotherArchiveOrNoneRaisesAnAlarm(t *testing.T) {
	withArchive(t, 3, func(c *archivedCluster) {
		c.begin()
		others := c.others(c.leader())
		for i, other := range []consensus.ArchiveConfig{{}, {Store: c.openFolder(simDir(c.T))}} {
			c.adjust = func(_ string, cfg *consensus.Config) { cfg.Archive = other }
			c.end(others[i], false)
			c.start(others[i])
			c.settle()
		}
		time.Sleep(65 * time.Second)
		if !c.alarmed(others[0], "lacks the setting") || !c.alarmed(others[1], "lacks the leader's objects") || c.alarmed(c.leader(), "archive") {
			c.explain()
			c.Error("want an alarm on each follower, and none on the leader")
		}
	})
}

func TestAnEmptiedArchiveIsFilledAgain(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		c.begin()
		c.write(40)
		c.eventually("the segment has a row", func() bool { return len(c.rows()) == 1 })
		c.awaitArchived()
		for _, object := range c.objects() {
			c.check(c.folder.Delete(c.Context(), object.Name))
		}
		c.eventually("there is a base", func() bool { return len(c.catalog().Bases) > 0 })
		c.expectArchived(0)
	})
}
