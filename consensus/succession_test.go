package consensus_test

import (
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/fault"
)

// timeouts is less than Raft waits for a silent leader.
const timeouts = 400 * time.Millisecond

// A leader whose process has ended has a successor before Raft's timeouts are over, whichever
// follower has the longer log.
func TestALeaderThatIsGoneHasASuccessorAtOnce(t *testing.T) {
	t.Parallel()
	for range 5 {
		synctest.Test(t, func(t *testing.T) {
			c := newSimCluster(t)
			defer c.endAll()
			c.startAll()
			c.eventually("a leader", func() bool { return c.leader() != "" })
			gone := c.leader()
			c.end(gone, true)
			died := time.Now()
			c.eventually("its successor", func() bool { return c.leader() != "" && c.leader() != gone })
			if took := time.Since(died); took > timeouts {
				t.Errorf("it took %v", took)
			}
		})
	}
}

// A connection that ends while the leader lives changes nothing.
func TestALeaderThatLivesStays(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.startAll()
		c.eventually("a leader", func() bool { return c.leader() != "" })
		term := c.node(c.leader()).Term()
		for range 100 {
			for _, name := range c.names {
				c.node(name).HungUp()
			}
			time.Sleep(100 * time.Millisecond)
		}
		if c.leader() == "" || c.node(c.leader()).Term() != term {
			t.Errorf("%q leads, and term %d is over", c.leader(), term)
		}
	})
}

// A follower whose connections to the leader are reset and refused sees the same as after the
// leader's end. The other follower does not.
func TestOneRefusedFollowerDeposesNoLeader(t *testing.T) {
	t.Parallel()
	for rank := range 2 {
		synctest.Test(t, func(t *testing.T) {
			c := newSimCluster(t)
			defer c.endAll()
			c.startAll()
			c.settle()
			leader := c.leader()
			follower, term := c.others(leader)[rank], c.node(leader).Term()
			c.net.mu.Lock()
			c.net.refused = map[string]bool{follower: true}
			c.net.mu.Unlock()
			c.net.partition([]string{leader}, []string{follower})
			c.node(follower).HungUp()
			time.Sleep(2 * time.Second)
			c.net.heal()
			c.settle()
			if c.leader() != leader || c.node(leader).Term() != term {
				t.Errorf("%q leads in term %d, before %s did in %d", c.leader(), c.node(leader).Term(), leader, term)
			}
		})
	}
}

// Disks on which a vote takes longer than the election timeout elect leaders nevertheless.
func TestSlowDisksElectALeader(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		sync, within time.Duration
		silent       bool
	}{
		"80 ms, process ends":  {sync: 80 * time.Millisecond, within: 5 * time.Second},
		"130 ms, host is lost": {sync: 130 * time.Millisecond, within: 15 * time.Second, silent: true},
		"400 ms, process ends": {sync: 400 * time.Millisecond, within: 40 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newSimCluster(t)
				defer c.endAll()
				c.net.silent = test.silent
				var slow atomic.Bool
				defer slow.Store(false)
				c.tune = func(_ string, cfg *consensus.Config) {
					cfg.Seam = func(s fault.Step) error {
						if slow.Load() && s.After && filepath.Base(s.Path) == "stable.db" {
							time.Sleep(2 * test.sync) // bbolt syncs twice
						}
						return nil
					}
				}
				c.startAll()
				c.settle()
				slow.Store(true)
				c.end(c.leader(), true)
				died := time.Now()
				c.eventually("a successor", func() bool { return c.leader() != "" })
				t.Logf("it took %v and ended in term %d", time.Since(died), c.node(c.leader()).Term())
				if took := time.Since(died); took > test.within {
					t.Errorf("it took %v, want %v at most", took, test.within)
				}
				c.eventually("the timeout is short again", func() bool { return c.node(c.leader()).ElectionTimeout() == 350*time.Millisecond })
			})
		})
	}
}
