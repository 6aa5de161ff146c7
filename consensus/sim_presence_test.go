package consensus_test

import (
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/slow"
)

// simLog is the common log of all nodes of a simulated cluster.
type simLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *simLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// expect checks how often each of the strings is in the log.
func (l *simLog) expect(t *testing.T, want map[string]int) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	for text, times := range want {
		if got := strings.Count(l.text.String(), text); got != times {
			t.Errorf("the log has %q %d times, want %d:\n%s", text, got, times, &l.text)
		}
	}
}

// startLogged starts a cluster whose nodes all know each other's pulses. It returns the nodes' log, and a follower.
func startLogged(t *testing.T, heartbeat time.Duration) (c *simCluster, log *simLog, follower string) {
	c, log = newSimCluster(t), &simLog{}
	c.tune = func(name string, cfg *consensus.Config) {
		cfg.HeartbeatTimeout, cfg.ElectionTimeout = heartbeat, heartbeat
		cfg.Logger = slog.New(slog.NewTextHandler(log, nil)).With("node", name)
		cfg.RaftLogger = hclog.New(&hclog.LoggerOptions{Level: hclog.Error, Output: log, Exclude: func(_ hclog.Level, msg string, _ ...any) bool {
			return msg != "failed to appendEntries to"
		}})
	}
	c.startAll()
	c.eventually("all are ready", c.allReady)
	time.Sleep(5 * time.Second)
	return c, log, c.others(c.leader())[0]
}

func TestAnAbsentMemberIsLoggedOnceAndThenRarely(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	// Both other nodes log each line.
	for name, test := range map[string]struct {
		crash                 bool
		warning               string
		stopped, soon, latest int
	}{
		"a crash":         {crash: true, warning: "a member does not answer", soon: 2, latest: 4},
		"a graceful stop": {warning: "a member is still stopped", stopped: 2, latest: 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c, log, follower := startLogged(t, 2*time.Second) // few heartbeats make the long wait cheap
				defer c.endAll()
				c.end(follower, test.crash)
				for _, wait := range []time.Duration{8 * time.Second, 9 * time.Minute} {
					time.Sleep(wait)
					log.expect(t, map[string]int{"level=WARN": test.soon, test.warning: test.soon, "a member has stopped": test.stopped})
				}
				time.Sleep(2 * time.Minute)
				log.expect(t, map[string]int{test.warning: test.latest, "a member is back": 0})
				c.start(follower)
				time.Sleep(10 * time.Second)
				log.expect(t, map[string]int{"level=WARN": test.latest, "level=ERROR": 0, "a member is back": 2})
			})
		})
	}
}

func TestACrashAfterAGracefulRestartIsAWarning(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, log, follower := startLogged(t, 0)
		defer c.endAll()
		c.end(follower, false)
		c.start(follower)
		time.Sleep(3 * time.Second)
		c.end(follower, true)
		time.Sleep(8 * time.Second)
		log.expect(t, map[string]int{"a member is back": 2, "a member does not answer": 2})
	})
}

func TestMembersMayStartAMinuteApart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, log, _ := startLogged(t, 2*time.Second)
		defer c.endAll()
		c.endAll()
		c.start("n1")
		c.start("n2")
		time.Sleep(50 * time.Second)
		log.expect(t, map[string]int{"level=WARN": 0})
		time.Sleep(20 * time.Second)
		log.expect(t, map[string]int{"a member does not answer": 2})
	})
}

// Raft's pause before a call doubles with each failure that it sees.
func TestARestartedFollowerCatchesUpAtOnceAndRaisesNoAlarm(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, log, follower := startLogged(t, 0)
		defer c.endAll()
		c.end(follower, false)
		c.expectAppend("the follower misses this")
		time.Sleep(22 * time.Second)
		c.start(follower)
		time.Sleep(time.Second)
		if err := c.node(follower).Ready(); err != nil {
			t.Errorf("a second after its start: %v", err)
		}
		time.Sleep(15 * time.Second)
		log.expect(t, map[string]int{"failed to appendEntries": 1, "alarm": 0, "level=WARN": 0})
	})
}

func TestAFollowersAbsenceDoesNotCountAsAStuckLog(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, log, follower := startLogged(t, 0)
		defer c.endAll()
		c.end(follower, false)
		c.expectAppend("the follower misses this")
		time.Sleep(22 * time.Second)
		c.net.setDrop(dropEntriesFor(follower))
		c.start(follower)
		time.Sleep(7 * time.Second)
		log.expect(t, map[string]int{"has been stuck": 0})
		time.Sleep(5 * time.Second)
		log.expect(t, map[string]int{"has been stuck": 1})
	})
}

func TestADeadFollowerDelaysNoReadHandoverOrShutdown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, _, follower := startLogged(t, 0)
		defer c.endAll()
		c.end(follower, true)
		c.expectAppend("the leader's call with this fails")
		time.Sleep(10 * time.Second)
		first := c.leader()
		for _, step := range []struct {
			name string
			do   func()
		}{
			{"a read", func() {
				if err := c.node(first).Await(t.Context(), true, 0); err != nil {
					t.Error(err)
				}
			}},
			{"a handover", func() {
				c.node(first).HandOver(t.Context())
				c.eventually("another node leads", func() bool { return c.leader() != "" && c.leader() != first })
			}},
			{"a shutdown", func() { c.end(c.leader(), false) }},
		} {
			began := time.Now()
			step.do()
			if took := time.Since(began); took > 100*time.Millisecond {
				t.Errorf("%s took %v of simulated time", step.name, took)
			}
		}
	})
}

func TestALeaderHandsOverToTheFollowerThatHasNotStopped(t *testing.T) {
	t.Parallel()
	for stopped := range 2 {
		synctest.Test(t, func(t *testing.T) {
			c, log, _ := startLogged(t, 0)
			defer c.endAll()
			first := c.leader()
			followers := c.others(first)
			c.end(followers[1-stopped], false) // An earlier stop does not count.
			c.start(followers[1-stopped])
			time.Sleep(3 * time.Second)
			c.end(followers[stopped], false)
			c.handOver(first)
			log.expect(t, map[string]int{"was not handed over": 0})
			c.eventually("the running follower leads", func() bool { return c.leader() == followers[1-stopped] })
		})
	}
}
