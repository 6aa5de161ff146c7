package consensus_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/log"
)

// appendToRandomStreams makes commits that each begin 50 streams with long, random names.
func (c *simCluster) appendToRandomStreams(rng *rand.Rand, l *simLedger, commits int) {
	c.Helper()
	c.appendWithRandomIDs(rng, l, commits, "")
}

// appendWithRandomIDs makes commits of 50 events with long, random ids. Without a stream, each id names its own.
func (c *simCluster) appendWithRandomIDs(rng *rand.Rand, l *simLedger, commits int, stream string) {
	c.Helper()
	for range commits {
		var commit edriv1.Commit
		var names []string
		for range 50 {
			name := fmt.Sprintf("%0200d", rng.Uint64())
			commit.Ops, names = append(commit.Ops, add(cmp.Or(stream, name), name)), append(names, name)
		}
		r, err := submit(c.node(c.leader()), &commit)
		if err != nil {
			c.Fatal(err)
		}
		for i, name := range names {
			l.add(name, event.Position(r.Results[i].GetAppended().GetPosition()))
		}
	}
}

func TestAFollowerWithLittleMemoryAppliesNoFasterThanItFlushes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	t.Run("many leaves", func(t *testing.T) {
		catchUpWithAStuckFlush(t, 15*50, func(c *simCluster, rng *rand.Rand, l *simLedger) { c.appendToRandomStreams(rng, l, 40) })
	})
	t.Run("many bytes in few leaves", func(t *testing.T) {
		catchUpWithAStuckFlush(t, 30*50, func(c *simCluster, rng *rand.Rand, l *simLedger) { c.appendWithRandomIDs(rng, l, 40, "orders") })
	})
	t.Run("entries that each exceed the bound", func(t *testing.T) {
		catchUpWithAStuckFlush(t, 2, func(c *simCluster, _ *rand.Rand, l *simLedger) {
			for i := range 16 {
				id := fmt.Sprint("large-", i)
				op := addContent("orders", id, strings.Repeat("x", 300<<10)+" "+id)
				r, err := submit(c.node(c.leader()), &edriv1.Commit{Ops: []*edriv1.Op{op}})
				if err != nil {
					c.Fatal(err)
				}
				l.add(id, event.Position(r.Results[0].GetAppended().GetPosition()))
			}
		})
	})
}

// catchUpWithAStuckFlush checks that a follower applies at most maxEvents of the written events while it cannot flush.
func catchUpWithAStuckFlush(t *testing.T, maxEvents int, write func(*simCluster, *rand.Rand, *simLedger)) {
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		var slow atomic.Value // the name of the node whose flushes wait
		resume := make(chan struct{})
		c.segmentBytes = 16 << 20
		c.tune = func(name string, cfg *consensus.Config) {
			cfg.MemoryBytes = 2 << 20 // 32 leaves, or 256 KiB
			cfg.Seam = func(s fault.Step) error {
				if slow.Load() == name && s.Op == fault.OpCommit && !s.After && filepath.Base(s.Path) == "state.db" {
					<-resume
				}
				return nil
			}
		}
		c.startAll()
		c.settle()
		rng, l := rand.New(rand.NewPCG(1, 1)), &simLedger{acked: map[string]event.Position{}}
		c.appendToRandomStreams(rng, l, 60)
		c.settle()
		follower := c.others(c.leader())[0]
		c.end(follower, false) // so that it gets the next entries in one batch
		write(c, rng, l)
		slow.Store(follower)
		c.start(follower)
		time.Sleep(15 * time.Second)
		if got := len(c.history(follower)) - 60*50; got <= 0 || got > maxEvents {
			t.Errorf("the follower has applied %d events while its flush waited, want those of two small flushes", got)
		}
		close(resume)
		c.verify(l)
	})
}

func TestScatteredRowsWaitForMoreBeforeTheirFlush(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		var flushes atomic.Int64
		c.segmentBytes = 16 << 20
		c.tune = func(_ string, cfg *consensus.Config) {
			cfg.MemoryBytes, cfg.FlushInterval = 1<<30, 400*time.Millisecond
			cfg.Seam = func(s fault.Step) error {
				if s.Op == fault.OpCommit && s.After && filepath.Base(s.Path) == "state.db" {
					flushes.Add(1)
				}
				return nil
			}
		}
		c.startAll()
		c.settle()
		rng, l := rand.New(rand.NewPCG(1, 1)), &simLedger{acked: map[string]event.Position{}}
		c.appendToRandomStreams(rng, l, 100)
		time.Sleep(2 * time.Second)
		flushes.Store(0)
		for end := time.Now().Add(3600 * time.Millisecond); time.Now().Before(end); time.Sleep(60 * time.Millisecond) {
			c.appendToRandomStreams(rng, l, 2)
		}
		if got := flushes.Load() / 3; got < 2 || got > 5 {
			t.Errorf("a node flushed %d times in nine intervals, want about 3", got)
		}
		c.verify(l)
	})
}

func TestOnlyABusyNodeGathersSmallFlushes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.tune = func(_ string, cfg *consensus.Config) {
			cfg.MemoryBytes, cfg.FlushInterval = 1<<30, 200*time.Millisecond
		}
		c.startAll()
		c.settle()
		leader := c.node(c.leader())
		flushes := func(pause time.Duration) int {
			durable := map[uint64]bool{}
			for end := time.Now().Add(2 * time.Second); time.Now().Before(end); time.Sleep(pause) {
				c.expectAppend(time.Now().Format(time.RFC3339Nano))
				status, err := leader.Status()
				if err != nil {
					t.Fatal(err)
				}
				durable[status.DurableIndex] = true
			}
			return len(durable) - 1
		}
		if calm, busy := flushes(60*time.Millisecond), flushes(10*time.Millisecond); calm < 8 || busy < 1 || busy > 4 {
			t.Errorf("in ten intervals, a calm node flushed %d times and a busy node %d times, want about 10 and 2", calm, busy)
		}
	})
}

func TestASegmentIsSealedWhileScatteredRowsWait(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.segmentBytes = 16 << 20 // its streams are sealed in several pieces
		c.tune = func(_ string, cfg *consensus.Config) {
			cfg.MemoryBytes, cfg.FlushInterval = 1<<30, 200*time.Millisecond
		}
		c.startAll()
		c.settle()
		rng, l := rand.New(rand.NewPCG(1, 1)), &simLedger{acked: map[string]event.Position{}}
		writeUntil := func(done func([]log.SegmentInfo) bool) time.Duration {
			began := time.Now()
			for !done(c.node(c.leader()).Segments()) && time.Since(began) < time.Minute {
				c.appendToRandomStreams(rng, l, 2)
				time.Sleep(50 * time.Millisecond)
			}
			return time.Since(began)
		}
		writeUntil(func(s []log.SegmentInfo) bool { return len(s) > 1 })
		if took := writeUntil(func(s []log.SegmentInfo) bool { return s[0].Sealed }); took == 0 || took > 700*time.Millisecond {
			t.Errorf("the last pieces were sealed after %v, want one in each interval", took)
		}
	})
}
