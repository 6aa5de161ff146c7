package consensus_test

import (
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/slow"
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

// Disks on which a vote takes longer than the election timeout elect leaders nevertheless. Raft
// draws its timeouts at random, and any election may end in a tie. So the limits are for the median.
func TestSlowDisksElectALeader(t *testing.T) {
	slow.Test(t)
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
			const majority = 5 // of 9 elections
			var quick, slow []time.Duration
			for len(quick) < majority && len(slow) < majority {
				synctest.Test(t, func(t *testing.T) {
					if took := electOnSlowDisks(t, test.sync, test.silent); took <= test.within {
						quick = append(quick, took)
					} else {
						slow = append(slow, took)
					}
				})
			}
			t.Logf("elections took %v and %v", quick, slow)
			if len(slow) == majority {
				t.Errorf("most elections took more than %v", test.within)
			}
		})
	}
}

// electOnSlowDisks ends the leader of a cluster and returns how long it took to elect the next.
func electOnSlowDisks(t *testing.T, sync time.Duration, silent bool) time.Duration {
	c := newSimCluster(t)
	defer c.endAll()
	c.net.silent = silent
	var slow atomic.Bool
	defer slow.Store(false)
	c.tune = func(_ string, cfg *consensus.Config) {
		cfg.Seam = func(s fault.Step) error {
			if slow.Load() && s.After && filepath.Base(s.Path) == "stable.db" {
				time.Sleep(2 * sync) // bbolt syncs twice
			}
			return nil
		}
	}
	c.startAll()
	c.settle()
	slow.Store(true)
	c.end(c.leader(), true)
	died := time.Now()
	for c.leader() == "" {
		if time.Since(died) > 10*time.Minute {
			t.Fatal("no successor was elected")
		}
		time.Sleep(10 * time.Millisecond)
	}
	took := time.Since(died)
	slow.Store(false)
	c.eventually("the timeout is short again", func() bool {
		leader := c.leader()
		return leader != "" && c.node(leader).ElectionTimeout() == 350*time.Millisecond
	})
	return took
}
