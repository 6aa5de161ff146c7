package consensus_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/core/wake"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// tail waits at the end of a node's journal, also after restarts, until ctx ends.
func (c *simCluster) tail(ctx context.Context, name string) {
	for sleep(ctx.Done(), 100*time.Millisecond) {
		if node := c.node(name); node != nil {
			_ = node.WaitBeyond(ctx, 1<<60) // ends when the node stops
		}
	}
}

// lateFollowers returns the followers that hear late of one of three events. With one event, Raft's timer could fire
// just in time.
func (c *simCluster) lateFollowers(id string) []string {
	c.Helper()
	late := slices.Concat(c.lateFor(id+" 1"), c.lateFor(id+" 2"), c.lateFor(id+" 3"))
	slices.Sort(late)
	return slices.Compact(late)
}

// lateFor commits an event after a pause, and returns the followers that lack it one message later.
func (c *simCluster) lateFor(id string) (late []string) {
	c.Helper()
	settle()
	leader := c.leader()
	if _, err := submit(c.node(leader), alone(add("s", id))); err != nil {
		c.Fatal(err)
	}
	time.Sleep(simLatency)
	synctest.Wait()
	last := func(name string) event.Position {
		v := c.node(name).View()
		defer v.Close()
		return v.Mark.Last
	}
	for _, name := range c.others(leader) {
		if last(name) < last(leader) {
			late = append(late, name)
		}
	}
	return late
}

func TestOnlyAFollowerWithTailsHearsOfACommitAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.startAll()
		c.expectAppend("first")
		c.settle()
		if late := c.lateFollowers("before"); len(late) != 2 {
			t.Errorf("without tails, only %v wait for Raft's timer", late)
		}
		followers := c.others(c.leader())
		tailed, other := followers[0], followers[1]
		ctx, leave := context.WithCancel(t.Context())
		var tail sync.WaitGroup
		tail.Go(func() { c.tail(ctx, tailed) })
		if late := c.lateFollowers("with a tail"); len(late) != 1 || late[0] != other {
			t.Errorf("with a tail at %s, %v wait for Raft's timer", tailed, late)
		}
		old := c.leader()
		if err := c.node(old).TransferTo(c.node(other)); err != nil {
			t.Error(err)
		}
		if late := c.lateFollowers("new leader"); len(late) != 1 || late[0] != old {
			t.Errorf("with a tail at %s and the leader %s, %v wait for Raft's timer", tailed, c.leader(), late)
		}
		leave()
		tail.Wait()
		if late := c.lateFollowers("after"); len(late) != 2 {
			t.Errorf("after the tail has left, only %v wait for Raft's timer", late)
		}
	})
}

func TestASnapshotWakesTheTailsThatItConcerns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.startAll()
		c.expectAppend("first")
		c.settle()
		leader := c.leader()
		behind := c.others(leader)[0]
		watcher, woken := wake.New(c.node(behind)), make(chan string, 2)
		sleepers := map[string]*wake.Sleeper{}
		for _, stream := range []string{"mine", "idle"} {
			s := &wake.Sleeper{Filter: wake.OfQuery(&log.Query{Stream: stream}), Wake: func() { woken <- stream }}
			if sleepers[stream] = s; !watcher.Sleep(s, 1) {
				t.Fatal("the tail may not sleep")
			}
			defer watcher.Rouse(s)
		}
		c.net.partition([]string{behind}, c.others(behind))
		for i := range 60 {
			stream := "s"
			if i == 30 {
				stream = "mine"
			}
			if _, err := submit(c.node(leader), alone(add(stream, fmt.Sprint(i)))); err != nil {
				t.Fatal(err)
			}
		}
		c.healBySnapshot(behind)
		stream := <-woken
		synctest.Wait()
		if quiet, err := sleepers[stream].Quiet(); stream != "mine" || quiet != 31 || err != nil || len(woken) > 0 {
			t.Errorf("the tail of %s woke at %d with %v, and %d others", stream, quiet, err, len(woken))
		}
		c.end(behind, false)
		if _, err := sleepers[<-woken].Quiet(); event.CodeOf(err) != event.CodeUnavailable {
			t.Errorf("the node's stop woke a tail with %v", err)
		}
	})
}
