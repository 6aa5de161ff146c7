package consensus_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
)

func (c *archivedCluster) newKey() string {
	key, err := encryption.NewKey()
	c.check(err)
	return key
}

// useKeys sets the text of the key file for later starts and restores.
func (c *archivedCluster) useKeys(text string) {
	c.keyFile = filepath.Join(c.TempDir(), "key")
	c.check(os.WriteFile(c.keyFile, []byte(text), 0o600))
	var err error
	c.keys, err = encryption.ParseKeys(text)
	c.check(err)
}

// restartWithKeys restarts all nodes, and waits for a base with the first key.
func (c *archivedCluster) restartWithKeys(text string) {
	c.endAll()
	c.useKeys(text)
	c.begin()
	c.eventually("a base has the key", func() bool {
		bases := c.catalog().Bases
		return bases[len(bases)-1].Key == c.keys.Current()
	})
}

func TestAfterARotationTheArchiveRestoresWithOnlyTheNewKey(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		first, second := c.newKey(), c.newKey()
		c.useKeys(first)
		c.beginWithSegments()
		c.restartWithKeys(second + first)
		c.useKeys(second)
		c.expectArchived(0)
	})
}

func TestObjectsOfTheArchiveWithoutTheCurrentKeyExpire(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		first, second := c.newKey(), c.newKey()
		c.beginWithSegments()
		c.restartWithKeys(first)
		c.write(2)
		c.restartWithKeys(second + first)
		c.write(2)
		c.check(c.leading().SetArchiveKeepNow(c.Context(), 3*time.Second))
		c.eventually("all objects have the current key", func() bool {
			return !slices.ContainsFunc(c.objects(), func(o objects.Object) bool {
				name, ok := archive.ParseObject(o.Name)
				return ok && name.Key != c.keys.Current()
			})
		})
		c.stopRounds()
		c.restartWithKeys(second)
		if problems := c.archiveStatus().Problems; len(problems) > 0 {
			c.Errorf("the problems are %q", problems)
		}
		c.expectArchived(0)
	})
}

func TestTheCheckFindsDamageInAnEncryptedArchive(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		c.useKeys(c.newKey())
		c.beginWithSegments()
		catalog := c.catalog()
		damaged := []archive.File{catalog.Segments[0], catalog.Entries[0], catalog.Bases[0]}
		for _, f := range damaged {
			c.changeAByte(f)
		}
		c.check(c.leading().SetArchiveKeepNow(c.Context(), time.Hour)) // a shorter time begins a round
		c.eventually("a round ends", func() bool { return c.archiveStatus().Checked > 0 })
		if faults := strings.Join(c.archiveStatus().Faults, "\n"); strings.Count(faults, "is damaged") != len(damaged) {
			c.Errorf("want %d damaged files:\n%s", len(damaged), faults)
		}
	})
}

func TestALeaderThatLeavesTheArchiveUnencryptedCausesAnAlarm(t *testing.T) {
	slow.Test(t)
	withArchive(t, 3, func(c *archivedCluster) {
		c.begin()
		others := c.others(c.leader())
		c.end(others[0], false)
		c.useKeys(c.newKey())
		c.start(others[0])
		time.Sleep(65 * time.Second) // of the simulated clock
		if !c.alarmed(others[0], "is not encrypted") || c.alarmed(others[1], "archive") {
			c.Error("want an alarm only on the node with a key")
		}
	})
}

func TestANodeAloneUploadsToAnEncryptedArchiveOnlyWithTheKey(t *testing.T) {
	withUnarchivedWrites(t, func(c *stoppingCluster) {
		c.endAll()
		c.useKeys(c.newKey())
		c.bucket.hangsPut.Store(archive.Base) // so only entries show that the archive is encrypted
		c.begin()
		keys, leader := c.keys, c.leader()
		others := c.others(leader)
		c.end(others[0], true)
		c.keys = nil
		c.start(others[0])
		c.write(1)
		want := c.history(leader)
		time.Sleep(5 * time.Second) // of the simulated clock; the node hears from the leader
		c.end(others[1], true)
		c.bucket.hangsPut.Store(archive.Entries)
		c.end(leader, false)
		c.bucket.heal()
		c.endAll()
		if got := c.archivedPosition(); got != 10 || !strings.Contains(c.log.String(), "missing encryption key") {
			c.Fatalf("the archive ends at %d, want 10 and an error about the key", got)
		}
		c.keys = keys
		c.start(leader)
		c.eventually("the write is uploaded", func() bool { return c.archivedPosition() == 11 })
		c.expectRestore(0, want)
	})
}

func TestACopyWithoutTheKeyCannotTakeTheArchiveOver(t *testing.T) {
	withArchive(t, 1, func(c *archivedCluster) {
		c.useKeys(c.newKey())
		c.begin()
		r := &archivedCluster{simCluster: c.restoreTo(0)}
		r.tune, c.keys = c.tune, nil
		r.start("n1")
		defer r.endAll()
		err := r.leading().ResumeArchive(r.Context())
		if marks := c.catalog().Marks; event.CodeOf(err) != event.CodeCheckFailed || len(marks) > 0 {
			c.Errorf("got %v, and the marks %v", err, marks)
		}
	})
}
