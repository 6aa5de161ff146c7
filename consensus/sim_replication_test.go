package consensus_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// A commit reaches a follower's readers with the next message of the leader. With
// Raft's default of 50 to 100 ms between messages they would wait for that long.
func TestIdleFollowersLearnOfACommitAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.startAll()
		c.eventually("all are ready", c.allReady)
		for i := range 20 {
			time.Sleep(time.Second)
			r, err := submit(c.node(c.leader()), alone(add("idle", fmt.Sprint("event ", i))))
			if err != nil {
				t.Fatal(err)
			}
			at, committed := event.Position(r.Results[0].GetAppended().Position), time.Now()
			for _, name := range c.names {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				if err := c.node(name).Await(ctx, false, at); err != nil {
					t.Fatal(err)
				}
				cancel()
			}
			if took := time.Since(committed); took > 15*time.Millisecond {
				t.Errorf("event %d was seen everywhere %v after it was acknowledged", i, took)
			}
		}
	})
}

// dropEntriesFor lets only heartbeats reach a node.
func dropEntriesFor(name string) func(from, to string, req *raft.AppendEntriesRequest) bool {
	return func(_, to string, req *raft.AppendEntriesRequest) bool { return to == name && !isHeartbeat(req) }
}

// Replication to one follower is stuck while its heartbeats go on: Raft says
// nothing of it, and the cluster goes on with the other follower alone.
func TestAFollowerThatOnlyAnswersHeartbeatsIsAnAlarm(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.startAll()
		c.eventually("all are ready", c.allReady)
		time.Sleep(5 * time.Second) // the nodes commit their addresses
		leader := c.leader()
		wedged := c.others(leader)[0]
		alarmed := func() bool {
			status, err := c.node(leader).Status()
			if err != nil {
				t.Fatal(err)
			}
			return len(status.Alarms) == 1 && strings.Contains(status.Alarms[0], c.node(wedged).ServerID()+" answers heartbeats")
		}
		c.net.setDrop(dropEntriesFor(wedged))
		time.Sleep(30 * time.Second)
		if alarmed() {
			t.Error("an alarm for a follower that has all there is")
		}
		c.expectAppend("one follower does not get this")
		time.Sleep(5 * time.Second)
		if alarmed() {
			t.Error("an alarm before the follower had its time")
		}
		c.eventually("the alarm", alarmed)
		if got := c.leader(); got != leader {
			t.Fatalf("%s leads, not %s: the stage does not show the trap any more", got, leader)
		}
		c.net.setDrop(nil)
		c.eventually("the end of the alarm", func() bool { return !alarmed() })
		c.eventually("all are ready", c.allReady)
	})
}

// A node on a busy disk stands still for that long. The followers wait longer, so the leader must too.
func TestALeaderOutlastsShortPauses(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.startAll()
		c.eventually("all are ready", c.allReady)
		leader := c.leader()
		pause := func(paused bool) {
			c.net.mu.Lock()
			defer c.net.mu.Unlock()
			c.net.slow[leader] = paused
		}
		before, err := c.node(leader).Status()
		if err != nil {
			t.Fatal(err)
		}
		for i := range time.Duration(30) {
			time.Sleep(2*time.Second + i*7*time.Millisecond) // at any time between two heartbeats
			pause(true)
			time.Sleep(230 * time.Millisecond)
			pause(false)
		}
		c.eventually("all are ready", c.allReady)
		if after, err := c.node(leader).Status(); err != nil || after.Term != before.Term {
			t.Errorf("the term went from %d to %d: %v", before.Term, after.Term, err)
		}
	})
}
