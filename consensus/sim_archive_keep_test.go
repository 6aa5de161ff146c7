package consensus_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/server/backups"
)

func (c *archivedCluster) archiveStatus() consensus.ArchiveStatus {
	s, err := c.leading().ArchiveStatus(c.Context(), false)
	c.check(err)
	return s
}

// beginWithSegments starts the nodes, and waits for a base that names archived segments.
func (c *archivedCluster) beginWithSegments() {
	c.segmentBytes = 8 << 10
	c.begin()
	c.write(20)
	c.eventually("segments are archived", func() bool { return len(c.rows()) >= 2 })
	c.eraseAndAwaitBase()
}

func (c *archivedCluster) eraseAndAwaitBase() {
	erasure, err := c.leading().Erase(c.Context())
	c.check(err)
	c.eventually("a base follows the erasure", func() bool {
		return slices.ContainsFunc(c.catalog().Bases, func(base archive.File) bool { return base.Erasure == erasure })
	})
	c.awaitArchived()
}

// kindsWith returns the kinds of files that have a text. Compression leaves a random text as it is.
func (c *archivedCluster) kindsWith(text string) []archive.Kind {
	var kinds []archive.Kind
	for _, object := range c.objects() {
		name, _ := archive.ParseObject(object.Name)
		content, _ := os.ReadFile(filepath.Join(c.place, object.Name)) // it may be deleted just now
		if name.Kind == archive.Entries {
			entries, _, _ := archive.ReadEntries(c.Context(), c.folder, archive.File{Name: name, Size: object.Size})
			for _, e := range entries {
				content = append(content, e.Data...)
			}
		}
		if bytes.Contains(content, []byte(text)) {
			kinds = append(kinds, name.Kind)
		}
	}
	return slices.Compact(kinds)
}

func TestAfterAnErasureAndKeepNoObjectHasTheErasedText(t *testing.T) {
	slow.Test(t)
	const secret = "Zq7Kv2Xw9Jp4Ty6B"
	withArchive(t, 3, func(c *archivedCluster) {
		c.segmentBytes = 8 << 10
		c.bucket.Set(objectstest.Away) // so that the first base has the text
		c.startAll()
		c.must(alone(addContent("ann", "ann-1", secret)))
		c.bucket.heal()
		c.awaitArchived()
		c.write(20)
		c.must(alone(addContent("ann", "ann-2", secret)))
		c.eventually("all kinds of files have the text", func() bool { return len(c.kindsWith(secret)) == 3 })

		c.bucket.hangsGet.Store(archive.Segment)
		c.must(alone(addContent("ann", "ann-3", secret)))
		c.check(c.leading().PurgeStream(c.Context(), "ann", 4))
		_, err := c.leading().Erase(c.Context())
		c.check(err)
		c.eventually("a segment waits for its row", func() bool { return c.bucket.met.Load() > 0 })
		if c.archiveStatus().ErasedUntil == 0 {
			c.Error("the status does not tell of the erased events")
		}
		c.end(c.leader(), true)
		c.bucket.heal()
		c.write(1)

		c.check(c.leading().SetArchiveKeepNow(c.Context(), 3*time.Second))
		c.eventually("the status has no erased events", func() bool { return c.archiveStatus().ErasedUntil == 0 })
		c.stopRounds()
		if kinds, problems := c.kindsWith(secret), c.archiveStatus().Problems; len(kinds)+len(problems) > 0 {
			c.Errorf("the text is in %v; problems: %q", kinds, problems)
		}
		c.expectArchived(0)
	})
}

// stopRounds waits for the end of a round, and puts the next off for a day.
func (c *archivedCluster) stopRounds() {
	checked := c.archiveStatus().Checked
	c.eventually("a round ends", func() bool { return c.archiveStatus().Checked > checked })
	c.check(c.leading().SetArchiveKeepNow(c.Context(), 24*time.Hour))
}

func TestTheLeaderUploadsDamagedObjectsAgain(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		c.beginWithSegments()
		c.write(2)
		c.awaitArchived()
		want, catalog := c.history("n1"), c.catalog()
		c.changeAByte(catalog.Segments[0])
		c.changeAByte(catalog.Entries[len(catalog.Entries)-1])
		c.check(c.leading().SetArchiveKeepNow(c.Context(), time.Hour)) // a shorter time begins a round
		c.eventually("there is an alarm", func() bool { return c.alarmed("n1", "is damaged") })
		c.eventually("there is a new base", func() bool { return len(c.catalog().Bases) > len(catalog.Bases) })
		if ranges := c.archiveStatus().Ranges; len(ranges) != 1 {
			c.Errorf("the ranges are %+v, want one", ranges)
		}
		c.check(c.folder.Delete(c.Context(), catalog.Bases[0].Objects()[0])) // it names no segment
		c.expectRestore(len(want)-1, want[:len(want)-1])
	})
}

func (c *archivedCluster) changeAByte(f archive.File) {
	path := filepath.Join(c.place, f.Objects()[0])
	content, err := os.ReadFile(path)
	c.check(err)
	content[len(content)/2]++
	c.check(os.WriteFile(path, content, 0o600))
}

func TestACopyDeletesNothingUntilItResumes(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		c.beginWithSegments()
		r := &archivedCluster{simCluster: c.restoreTo(0), place: c.place, folder: c.folder, written: c.written}
		r.tune = c.tune
		r.start("n1")
		defer r.endAll()
		r.write(1)
		before := c.objects()
		c.check(c.leading().SetArchiveKeep(c.Context(), 30*24*time.Hour))
		r.check(r.leading().SetArchiveKeepNow(r.Context(), 2*time.Second))
		time.Sleep(10 * time.Second) // of the simulated clock
		if s := r.archiveStatus(); s.Phase != "restored" || len(s.Ranges) != 1 || len(c.objects()) < len(before) {
			c.Fatalf("%d of %d objects are left; the copy's status is %+v", len(c.objects()), len(before), s)
		}

		r.check(r.leading().ResumeArchive(r.Context()))
		c.eventually("the original stops", func() bool { return c.alarmed("n1", "has taken it over") })
		if keep := r.archiveStatus().Keep; keep != 30*24*time.Hour {
			c.Errorf("the copy keeps %v, want the time that the original got after the restore", keep)
		}
		r.check(r.leading().SetArchiveKeepNow(r.Context(), 2*time.Second))
		c.eventually("the original's bases go", func() bool { return len(c.catalog().Bases) == 0 })
		r.stopRounds()
		r.expectArchived(0)

		c.check(c.leading().ResumeArchive(c.Context()))
		r.eventually("the copy stops", func() bool { return r.alarmed("n1", "has taken it over") })
		c.write(2)
		c.expectArchived(0)
	})
}

func TestTheStatusAnswersWhileTheArchiveHangs(t *testing.T) {
	withArchive(t, 1, func(c *archivedCluster) {
		c.begin()
		c.bucket.Set(objectstest.Hangs)
		if problems := c.archiveStatus().Problems; !strings.Contains(fmt.Sprint(problems), "list the archive") {
			c.Errorf("the problems are %q", problems)
		}
	})
}

func TestANewSiteNeverTakesTheArchiveOfItsSource(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		c.beginWithSegments()
		site := &archivedCluster{simCluster: newSimCluster(c.T), folder: c.folder}
		site.names, site.tune = c.names, c.tune
		_, err := backups.Restore(c.Context(), backups.RestoreOptions{
			Archive: backups.ArchiveOptions{Place: c.place}, NewSite: true,
			DataDir: filepath.Join(site.dir, "n1"), NodeID: "n1", RaftAdvertise: "127.0.0.1:1",
		})
		c.check(err)
		site.start("n1")
		defer site.endAll()
		site.awaitArchived()
		c.check(site.leading().ResumeArchive(c.Context()))
		if marks, own := c.catalog().Marks, site.catalog().Segments; len(marks) > 0 || len(own) < 2 {
			c.Errorf("the source has the marks %v, and the site the segments %v", marks, own)
		}
	})
}

func TestTheArchiveIsCheckedWhileItRefusesDeletions(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		c.beginWithSegments()
		bases := c.catalog().Bases
		c.bucket.refusesDelete.Store(archive.Base)
		c.check(c.leading().SetArchiveKeepNow(c.Context(), 10*time.Second))
		time.Sleep(time.Minute) // of the simulated clock
		c.eventually("the refusal is an alarm", func() bool { return c.alarmed("n1", "delete old objects") })
		c.changeAByte(bases[len(bases)-1])
		c.eventually("the damage is an alarm", func() bool { return c.alarmed("n1", "is damaged") })
		c.bucket.heal()
		c.eventually("the first base goes", func() bool { return c.catalog().Bases[0] != bases[0] })
		c.eventually("the alarm ends", func() bool { return !c.alarmed("n1", "delete old objects") })
	})
}

func TestWithoutABudgetTheArchiveKeepsTheBaseBeforeADamagedOne(t *testing.T) {
	slow.Test(t)
	withArchive(t, 3, func(c *archivedCluster) {
		c.adjust = func(_ string, cfg *consensus.Config) { cfg.Archive.CheckBudget = 1 }
		c.beginWithSegments()
		round := func(keep time.Duration) { // a shorter time begins a round
			checked := c.archiveStatus().Checked
			c.check(c.leading().SetArchiveKeepNow(c.Context(), keep))
			c.eventually("a round ends", func() bool { return c.archiveStatus().Checked > checked })
		}
		round(2 * time.Hour)
		want, bases := c.history(c.leader()), c.catalog().Bases
		c.changeAByte(bases[len(bases)-1])
		round(time.Hour)
		if c.alarmed(c.leader(), "is damaged") {
			c.Fatal("the leader read the base again, without a budget")
		}
		time.Sleep(20 * time.Second) // of the simulated clock
		round(20 * time.Second)
		c.end(c.leader(), true)
		c.write(1)
		c.eventually("the damage is an alarm", func() bool { return c.alarmed(c.leader(), "is damaged") })
		c.expectRestore(len(want)-1, want[:len(want)-1])
	})
}

func TestAShorterKeepDeletesNothingFromTheArchiveYetUnderAnyLeader(t *testing.T) {
	slow.Test(t)
	withArchive(t, 3, func(c *archivedCluster) {
		c.beginWithSegments()
		first := c.catalog().Bases[0]
		for i, name := range c.names {
			c.check(c.node(name).SetArchiveKeep(c.Context(), time.Duration(4-i)*time.Second))
		}
		c.end(c.leader(), true)
		time.Sleep(15 * time.Second) // of the simulated clock
		if s := c.archiveStatus(); c.catalog().Bases[0] != first || s.PreviousKeep != 7*24*time.Hour || len(s.Warnings) > 0 {
			c.Fatalf("the bases are %v, and the status is %+v", c.catalog().Bases, s)
		}
		c.check(c.leading().SetArchiveKeepNow(c.Context(), 2*time.Second))
		c.eventually("the first base goes", func() bool { return c.catalog().Bases[0] != first })
	})
}
