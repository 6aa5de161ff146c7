package consensus_test

import (
	"os"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
	"github.com/edri-io/edri/internal/base/slow"
)

// The disks go back to a snapshot, and the cluster passes the archive's last index before it sees the archive.
func TestAClusterWhoseDisksWereSetBackDoesNotContinueTheArchive(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		c.begin()
		c.endAll()
		snapshot := simDir(c.T)
		c.check(os.CopyFS(snapshot, os.DirFS(c.dir)))
		c.begin()
		c.write(3)
		want := c.history("n1")
		c.endAll()

		c.dir = snapshot
		c.bucket.Set(objectstest.Away)
		c.startAll()
		c.write(10)
		c.bucket.heal()
		c.eventually("there is an alarm", func() bool { return c.alarmed("n1", "set back") })
		c.eventually("it is the only problem", func() bool { return len(c.archiveStatus().Problems) == 1 })
		if err := c.leading().ResumeArchive(c.Context()); event.CodeOf(err) != event.CodeCheckFailed {
			c.Errorf("resume: %v, want a refusal", err)
		}
		c.endAll()
		c.expectRestore(0, want)

		c.place = simDir(c.T)
		c.folder = c.openFolder(c.place)
		c.bucket = &simBucket{Faulty: objectstest.Wrap(c.folder)}
		c.startAll()
		c.expectArchived(0)
	})
}

func TestANodeThatStartsEmptyWhileItsArchiveIsAwayWarnsLater(t *testing.T) {
	withArchive(t, 1, func(c *archivedCluster) {
		c.begin()
		lost := c.catalog().Epoch.String()
		c.endAll()
		c.dir = simDir(c.T)
		c.bucket.Set(objectstest.Away)
		c.startAll()
		c.leading()
		c.bucket.heal()
		c.eventually("the new cluster has a base", func() bool { return c.leading().ArchiveProgress().Phase == "writing" })
		if warnings := c.archiveStatus().Warnings; len(warnings) != 1 || !strings.Contains(warnings[0], "(epoch "+lost+")") {
			c.Errorf("got %q, want a warning about epoch %s", warnings, lost)
		}
	})
}
