package consensus_test

import (
	"bytes"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
)

// stoppingCluster has acknowledged writes that wait for their upload.
type stoppingCluster struct {
	*archivedCluster
	first string // the leader
	want  []string
	log   bytes.Buffer // of all nodes; read it while they are stopped
}

func withUnarchivedWrites(t *testing.T, test func(c *stoppingCluster)) {
	slow.Test(t)
	withArchive(t, 3, func(archived *archivedCluster) {
		c := &stoppingCluster{archivedCluster: archived}
		logger := slog.New(slog.NewTextHandler(&c.log, nil))
		c.adjust = func(_ string, cfg *consensus.Config) { cfg.Archive.Lag, cfg.Logger = 20*time.Second, logger }
		c.begin()
		c.write(10)
		c.first = c.leader()
		c.want = c.history(c.first)
		test(c)
	})
}

func (c *stoppingCluster) stopFollowers() {
	for _, name := range c.names {
		if name != c.first {
			c.end(name, false)
		}
	}
	time.Sleep(3 * time.Second) // of the simulated clock; the leader steps down
}

func (c *stoppingCluster) archivedPosition() event.Position {
	return archive.Catalogs(c.objects())[0].End().Position
}

func TestAStopWithTheFollowersFirstArchivesTheLastWrites(t *testing.T) {
	withUnarchivedWrites(t, func(c *stoppingCluster) {
		c.stopFollowers()
		if got := c.archivedPosition(); got != 0 {
			c.Fatalf("position %d was uploaded before the stop", got)
		}
		c.endAll()
		if strings.Contains(c.log.String(), "the archive may lack") {
			c.Errorf("a node warned without a reason:\n%s", &c.log)
		}
		c.expectRestore(0, c.want)
		c.begin()
		c.write(1)
		c.expectArchived(0)
	})
}

func TestFollowersThatStopArchiveTheWritesOfACrashedLeader(t *testing.T) {
	withUnarchivedWrites(t, func(c *stoppingCluster) {
		time.Sleep(time.Second) // the followers apply the writes
		c.end(c.first, true)
		c.endAll()
		c.expectRestore(0, c.want)
	})
}

func TestANodeSaysThatItCouldNotArchiveAndUploadsAfterARestartAlone(t *testing.T) {
	withUnarchivedWrites(t, func(c *stoppingCluster) {
		c.stopFollowers()
		c.bucket.Set(objectstest.Hangs)
		c.endAll()
		if got := strings.Count(c.log.String(), `ERROR msg="the archive may lack`); got != 1 {
			c.Errorf("%d nodes told of the missing writes, want the last one:\n%s", got, &c.log)
		}
		c.bucket.heal()
		c.start(c.first)
		c.eventually("the writes are uploaded", func() bool { return c.archivedPosition() == 10 })
		c.expectRestore(0, c.want)
	})
}

func TestANodeAloneWritesNothingToAnArchiveThatWasTakenOver(t *testing.T) {
	withUnarchivedWrites(t, func(c *stoppingCluster) {
		epoch := c.leading().Epoch()
		c.stopFollowers()
		c.check(archive.PutMark(c.Context(), c.folder, epoch, event.Epoch{1}, 1, 1))
		c.endAll()
		if got := c.archivedPosition(); got != 0 {
			c.Errorf("position %d was uploaded", got)
		}
	})
}

func TestANodeThatStopsSaysThatNoBaseFollowsAGapInTheArchive(t *testing.T) {
	slow.Test(t)
	withArchive(t, 1, func(c *archivedCluster) {
		var log bytes.Buffer
		c.adjust = func(name string, cfg *consensus.Config) {
			shortLog(name, cfg)
			cfg.Archive.HoldBytes, cfg.Logger = 64<<10, slog.New(slog.NewTextHandler(&log, nil))
		}
		c.begin()
		archived := c.cutOff()
		c.write(100)
		c.eventually("the entries are lost", func() bool { return !c.keeps("n1", archived) })
		c.bucket.hangsPut.Store(archive.Base)
		c.bucket.Set(objectstest.Healthy)
		c.eventually("there is a gap", func() bool { return c.leading().ArchiveProgress().Gaps > 0 })
		c.endAll()
		if !strings.Contains(log.String(), "the archive may lack") {
			c.Errorf("the node did not tell of the missing writes:\n%s", &log)
		}
	})
}

func TestANodeThatRestartsAloneFindsAGapInTheArchive(t *testing.T) {
	withUnarchivedWrites(t, func(c *stoppingCluster) {
		c.awaitArchived()
		entries := c.catalog().Entries
		c.write(1)
		c.stopFollowers()
		c.endAll()
		c.check(c.folder.Delete(c.Context(), entries[len(entries)-1].String()))
		c.start(c.first)
		time.Sleep(3 * time.Second) // of the simulated clock; Raft starts
		c.endAll()
		if !strings.Contains(c.log.String(), "the archive has a gap") {
			c.Errorf("the node did not tell of the gap:\n%s", &c.log)
		}
	})
}

func TestANodeThatCrashedSaysThatItCannotArchiveItsLogAlone(t *testing.T) {
	withUnarchivedWrites(t, func(c *stoppingCluster) {
		for _, name := range append([]string{c.first}, c.others(c.first)...) {
			c.end(name, true)
		}
		c.start(c.first)
		time.Sleep(3 * time.Second) // of the simulated clock; Raft starts
		c.endAll()
		if !strings.Contains(c.log.String(), "start a majority") {
			c.Errorf("the archive ends at %d, and the node did not say so:\n%s", c.archivedPosition(), &c.log)
		}
		c.begin()
		c.expectRestore(0, c.want)
	})
}

func TestANodeWhoseArchiveMustFinishFailsUnlessItsWritesAreSafe(t *testing.T) {
	for name, tt := range map[string]struct {
		before func(c *stoppingCluster)
		fails  bool
	}{
		"the upload succeeds": {(*stoppingCluster).stopFollowers, false},
		"another node leads":  {func(c *stoppingCluster) { c.bucket.Set(objectstest.Hangs) }, false},
		"the upload fails": {func(c *stoppingCluster) {
			c.stopFollowers()
			c.bucket.Set(objectstest.Hangs)
		}, true},
		"the node cannot tell what was committed": {func(c *stoppingCluster) {
			for _, name := range append([]string{c.first}, c.others(c.first)...) {
				c.end(name, true)
			}
			c.start(c.first)
			time.Sleep(3 * time.Second) // of the simulated clock; Raft starts
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			withUnarchivedWrites(t, func(c *stoppingCluster) {
				tt.before(c)
				if err := c.mustFinish(c.first); errors.Is(err, consensus.ErrUnarchived) != tt.fails || err != nil && !tt.fails {
					c.Errorf("the node stopped with %v", err)
				}
				c.bucket.heal()
			})
		})
	}
}

// mustFinish stops a node whose archive must finish.
func (c *stoppingCluster) mustFinish(name string) error {
	node := c.node(name)
	node.SetArchiveMustFinish()
	c.forget(name)
	return node.Close(c.Context())
}

// leaveOneFollower stops the other follower, and returns the one to which the leader will hand over.
func (c *stoppingCluster) leaveOneFollower() string {
	followers := c.others(c.first)
	c.check(c.mustFinish(followers[0]))
	time.Sleep(time.Second) // of the simulated clock; the leader notices the stop
	return followers[1]
}

// writeUntold makes a write that the followers store, but of whose commit the leader does not tell them. The entries of
// the next leader get lost for as long as lost returns true.
func (c *stoppingCluster) writeUntold(lost func() bool) {
	_, told := c.node(c.first).LogRange()
	c.net.setDrop(func(from, _ string, req *raft.AppendEntriesRequest) bool {
		if from == c.first {
			return req.LeaderCommitIndex > told
		}
		return len(req.Entries) > 0 && lost()
	})
	c.write(1)
	c.want = c.history(c.first)
}

func TestAStopWithEachLeaderFirstFinishesTheArchive(t *testing.T) {
	for _, gap := range []time.Duration{0, 300 * time.Millisecond, time.Second} {
		t.Run(gap.String(), func(t *testing.T) {
			withUnarchivedWrites(t, func(c *stoppingCluster) {
				for left := slices.Clone(c.names); len(left) > 0; time.Sleep(gap) {
					next := max(0, slices.Index(left, c.leader()))
					c.check(c.mustFinish(left[next]))
					left = slices.Delete(left, next, next+1)
				}
				c.expectRestore(0, c.want)
			})
		})
	}
}

func TestTheFirstCommandOfALeaderIsNoWriteThatTheArchiveLacks(t *testing.T) {
	withUnarchivedWrites(t, func(c *stoppingCluster) {
		last := c.leaveOneFollower()
		c.net.setDrop(func(from, _ string, req *raft.AppendEntriesRequest) bool { return from == last && len(req.Entries) > 0 })
		c.check(c.mustFinish(c.first))
		time.Sleep(3 * time.Second) // of the simulated clock; the new leader steps down
		c.check(c.mustFinish(last))
		c.expectRestore(0, c.want)
	})
}

func TestAStoppingLeaderStaysUntilItsSuccessorKnowsWhatWasCommitted(t *testing.T) {
	withUnarchivedWrites(t, func(c *stoppingCluster) {
		last := c.leaveOneFollower()
		slowUntil := sync.OnceValue(func() time.Time { return time.Now().Add(130 * time.Millisecond) })
		c.writeUntold(func() bool { return time.Now().Before(slowUntil()) })
		c.check(c.mustFinish(c.first))
		time.Sleep(3 * time.Second) // of the simulated clock; the new leader steps down
		c.check(c.mustFinish(last))
		c.expectRestore(0, c.want)
	})
}

func TestALeaderThatHasCommittedNothingDoubtsTheWritesOfItsPredecessor(t *testing.T) {
	withUnarchivedWrites(t, func(c *stoppingCluster) {
		last := c.leaveOneFollower()
		c.writeUntold(func() bool { return true })
		c.check(c.node(c.first).TransferTo(c.node(last)))
		time.Sleep(100 * time.Millisecond) // of the simulated clock; the election ends
		c.net.refuseTransfers()
		if err := c.mustFinish(last); !errors.Is(err, consensus.ErrUnarchived) || !strings.Contains(err.Error(), "start a majority") {
			c.Errorf("the archive ends at %d, and the node stopped with %v", c.archivedPosition(), err)
		}
	})
}
