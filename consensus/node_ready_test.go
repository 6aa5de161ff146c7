package consensus_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/event"
)

// A rolling restart stops the next node as soon as this one is ready. The leader's term does not change here, so the
// follower's own log does not show that entries are missing.
func TestARestartedFollowerIsReadyOnlyWithTheEntriesThatItMissed(t *testing.T) {
	t.Parallel()
	for name, calls := range map[string]int32{"only heartbeats arrive": 0, "only the first entries arrive": 1} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, l := newSimCluster(t), &simLedger{acked: map[string]event.Position{}}
				defer c.endAll()
				c.startAll()
				c.eventually("all are ready", c.allReady)
				session, away := c.openSession(), c.others(c.leader())[0]
				c.end(away, false)
				for i := range uint64(40) { // more than one call carries
					c.append(l, session, i+1)
				}
				var sent atomic.Int32
				healed := time.Now().Add(3 * time.Second)
				c.net.mu.Lock()
				c.net.drop = func(_, to string, req *raft.AppendEntriesRequest) bool {
					return to == away && time.Now().Before(healed) && !isHeartbeat(req) && sent.Add(1) > calls
				}
				c.net.mu.Unlock()
				c.start(away)
				c.eventually("the follower is ready", c.allReady)
				if time.Now().Before(healed) {
					t.Error("the follower is ready without the entries")
				}
				c.verify(l)
			})
		})
	}
}

// Raft sends heartbeats again at once, but entries only after a pause that has grown during the partition.
func TestAFollowerIsNotReadyWhileItLagsAfterAPartition(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, l := onlyFirst(t, "n1", "n2", "n3"), &simLedger{acked: map[string]event.Position{}}
		defer c.endAll()
		session, away := c.openSession(), c.others(c.leader())[0]
		c.net.partition([]string{away}, c.others(away))
		for i := range uint64(40) {
			c.append(l, session, i+1)
		}
		time.Sleep(5 * time.Second)
		healed := time.Now()
		c.net.setDrop(func(_, to string, req *raft.AppendEntriesRequest) bool {
			return to == away && !isHeartbeat(req) && time.Since(healed) < 3*time.Second
		})
		c.net.heal()
		c.eventually("the follower is ready", c.allReady)
		if got := len(c.history(away)); got != len(l.acked) {
			t.Errorf("the follower is ready with %d of %d events", got, len(l.acked))
		}
	})
}
