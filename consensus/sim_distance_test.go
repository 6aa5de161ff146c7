package consensus_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus"
)

const regionTrip = 150 * time.Millisecond

// inRegions runs a test on three nodes that are regionTrip apart, in simulated time.
func inRegions(t *testing.T, timeout time.Duration, test func(c *simCluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.net.trip = regionTrip
		c.tune = func(_ string, cfg *consensus.Config) { cfg.HeartbeatTimeout, cfg.ElectionTimeout = timeout, timeout }
		c.startAll()
		c.settle()
		time.Sleep(5 * time.Second)
		c.expectAppend("first")
		test(c)
	})
}

// slowestTrips returns how many round trips the slowest call of 32 clients takes.
func slowestTrips(call func(id string)) float64 {
	slowest := make([]time.Duration, 32)
	var clients sync.WaitGroup
	for client := range slowest {
		rng := rand.New(rand.NewPCG(uint64(client), 0))
		clients.Go(func() {
			for i := range 5 {
				time.Sleep(time.Duration(rng.Int64N(int64(regionTrip))))
				began := time.Now()
				call(fmt.Sprint(client, "-", i))
				slowest[client] = max(slowest[client], time.Since(began))
			}
		})
	}
	clients.Wait()
	return float64(slices.Max(slowest)) / float64(regionTrip)
}

func TestCommitsAndReadsTakeOneRoundTripFromTheLeader(t *testing.T) {
	t.Parallel()
	inRegions(t, time.Second, func(c *simCluster) {
		leader := c.node(c.leader())
		commit := slowestTrips(func(id string) {
			if _, err := submit(leader, alone(add("s", id))); err != nil {
				c.Error(err)
			}
		})
		read := slowestTrips(func(string) {
			if err := leader.Await(c.Context(), true, 0); err != nil {
				c.Error(err)
			}
		})
		if min(commit, read) < 1 || max(commit, read) > 1.15 {
			c.Errorf("the slowest commit took %.2f round trips, and the slowest read %.2f", commit, read)
		}
	})
}

func TestADistantLeaderIsReplacedBeforeAnyTimeout(t *testing.T) {
	t.Parallel()
	for _, crash := range []bool{true, false} {
		inRegions(t, 5*time.Second, func(c *simCluster) {
			old := c.node(c.leader())
			go func() { _, _ = submit(old, alone(add("s", "in flight"))) }()
			time.Sleep(regionTrip * 3 / 4)
			began := time.Now()
			c.end(c.leader(), crash)
			c.eventually("another leader", func() bool { return c.leader() != "" })
			if took := time.Since(began); took > 9*regionTrip {
				c.Errorf("crash %v: the cluster had no leader for %v", crash, took)
			}
		})
	}
}

func TestStatusShowsRoundTripsAndAdvisesTimeoutsThatSurviveAStall(t *testing.T) {
	t.Parallel()
	inRegions(t, 350*time.Millisecond, func(c *simCluster) {
		status, _ := c.node("n2").Status()
		wrong := func(trip consensus.RoundTrip) bool { return trip.Time != regionTrip }
		if len(status.RoundTrips) != 6 || slices.ContainsFunc(status.RoundTrips, wrong) {
			c.Errorf("round trips: %v", status.RoundTrips)
		}
		if len(status.Warnings) != 1 || !strings.Contains(status.Warnings[0], "election-timeout to 1s ") {
			c.Errorf("warnings: %q", status.Warnings)
		}
	})
	inRegions(t, time.Second, func(c *simCluster) {
		leader := c.leader()
		before, _ := c.node(leader).Status()
		for range 8 {
			c.net.mu.Lock()
			c.net.slow[leader] = true
			c.net.mu.Unlock()
			time.Sleep(300 * time.Millisecond)
			c.net.heal()
			time.Sleep(time.Second)
		}
		if after, _ := c.node(leader).Status(); after.Term != before.Term || after.Role != "leader" || after.Warnings != nil {
			c.Errorf("the leader of term %d is %s in term %d, and warns %q", before.Term, after.Role, after.Term, after.Warnings)
		}
	})
}

func TestAnIdlePipelineSendsAlmostNothingButServesARestartedFollower(t *testing.T) {
	t.Parallel()
	inRegions(t, time.Second, func(c *simCluster) {
		c.settle()
		calls := make(chan struct{}, 10000)
		c.net.setDrop(func(_, _ string, req *raft.AppendEntriesRequest) bool {
			if !isHeartbeat(req) {
				calls <- struct{}{}
			}
			return false
		})
		time.Sleep(10 * time.Second)
		if len(calls) > 10 {
			c.Errorf("an idle leader made %d calls in ten seconds", len(calls))
		}
		follower := c.others(c.leader())[0]
		c.expectAppend("last") // the follower crashes before it hears of this commit
		c.end(follower, true)
		time.Sleep(time.Second)
		c.start(follower)
		began := time.Now()
		c.settle()
		if took := time.Since(began); took > 2*time.Second {
			c.Errorf("the follower caught up after %v", took)
		}
	})
}
