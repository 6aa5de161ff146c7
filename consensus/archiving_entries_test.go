package consensus_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
	"github.com/edri-io/edri/internal/base/slow"
)

// shortLog makes a node truncate its log to 64 entries.
func shortLog(_ string, cfg *consensus.Config) {
	cfg.SnapshotLogBytes, cfg.TrailingLogBytes = 32<<10, 32<<10
}

// keeps reports whether a node's log has the entries after an index.
func (c *archivedCluster) keeps(name string, after uint64) bool {
	first, _ := c.node(name).LogRange()
	return first > 0 && first <= after+1
}

// cutOff makes the archive unreachable, and returns the index of its last entry.
func (c *archivedCluster) cutOff() uint64 {
	c.awaitArchived()
	c.bucket.Set(objectstest.Away)
	return c.leading().ArchiveProgress().Index
}

func TestAllNodesKeepUnarchivedEntriesAlsoAfterARestart(t *testing.T) {
	slow.Test(t)
	withArchive(t, 3, func(c *archivedCluster) {
		c.adjust = shortLog
		c.begin()
		archived := c.cutOff()
		for range 2 {
			c.write(100)
			settle()
			for _, name := range c.names {
				if !c.keeps(name, archived) {
					c.Fatalf("%s has deleted entries after %d", name, archived)
				}
				c.end(name, true)
			}
			c.startAll()
		}
		c.write(40)
		settle()
		c.bucket.heal()
		c.expectArchived(0)
		for _, name := range c.names {
			c.eventually("the archived entries are deleted", func() bool { return !c.keeps(name, archived+100) })
		}
	})
}

func TestALeaderFromASnapshotGetsUnarchivedEntriesFromAMember(t *testing.T) {
	slow.Test(t)
	withArchive(t, 3, func(c *archivedCluster) {
		c.adjust = shortLog
		c.begin()
		away := c.others(c.leader())[0]
		c.end(away, false)
		c.write(100)
		archived := c.cutOff()
		c.write(40)
		settle()
		c.start(away)
		c.settle()
		c.eventually("the node leads", func() bool {
			return c.leader() == away || c.leading().TransferTo(c.node(away)) == nil && c.leading() == c.node(away)
		})
		if c.keeps(away, archived) {
			c.Fatal("the node got no snapshot")
		}
		c.bucket.heal()
		c.expectArchived(0)
	})
}

func TestTheArchiveGetsAGapAndABaseIfEntriesCannotBeKept(t *testing.T) {
	slow.Test(t)
	for name, limit := range map[string]func(*consensus.Config){
		"too many": func(cfg *consensus.Config) { cfg.Archive.HoldBytes = 64 << 10 },
		"near the reserve": func(cfg *consensus.Config) {
			cfg.DiskSpace = func() (free, total uint64, err error) { return simSpare * 3 / 2, simDisk, nil }
		},
	} {
		t.Run(name, func(t *testing.T) {
			withArchive(t, 1, func(c *archivedCluster) {
				c.adjust = func(name string, cfg *consensus.Config) {
					shortLog(name, cfg)
					limit(cfg)
				}
				c.begin()
				c.write(5)
				archived := c.cutOff()
				c.write(100)
				time.Sleep(70 * time.Second)
				if c.keeps("n1", archived) || !c.alarmed("n1", "lacks the writes") {
					c.Error("the node keeps the entries, or has no alarm")
				}
				c.bucket.heal()
				c.expectArchived(1)
				c.eventually("an alarm tells of the gap", func() bool { return c.alarmed("n1", "entries are missing") })
				c.expectRestore(4, c.history("n1")[:4])
				if got := c.leading().ArchiveProgress().Gaps; got != 1 {
					c.Errorf("%d gaps were counted, want 1", got)
				}
			})
		})
	}
}

func TestAnErasureKeepsUnarchivedEntriesAndDoesNotFillTheLog(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		var ahead atomic.Int64
		c.adjust = func(_ string, cfg *consensus.Config) {
			cfg.Clock = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		}
		c.begin()
		archived := c.cutOff()
		c.expectAppend("secret")
		c.write(100)
		c.check(c.leading().PurgeStream(c.Context(), "space", 2))
		position, err := c.leading().Erase(c.Context())
		c.check(err)
		ahead.Store(int64(time.Hour))
		_, before := c.leading().LogRange()
		time.Sleep(30 * time.Second)
		if first, last := c.leading().LogRange(); first > archived+1 || last > before+5 {
			c.Errorf("the log has the entries %d to %d, want %d to about %d", first, last, archived+1, before)
		}
		c.bucket.heal()
		time.Sleep(2 * time.Minute)
		if files := c.filesWith("of secret"); files != nil {
			c.Errorf("the erased event stands in %q", files)
		}
		if bases := c.catalog().Bases; bases[len(bases)-1].Erasure != position {
			c.Errorf("none of the bases %v follows the erasure", bases)
		}
		c.expectArchived(0)
	})
}
