package consensus_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/slow"
)

// handOver asks a node to hand leadership over, as a stop or the removal of the leader does.
func (c *simCluster) handOver(name string) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	c.node(name).HandOver(ctx)
}

// A leader hands over several times in vain, and then loses its office. When it leads again,
// it takes writes.
func TestANodeWhoseTransfersTimedOutLeadsAgain(t *testing.T) {
	t.Parallel()
	for range 3 { // goroutines of raft race for the leftovers
		synctest.Test(t, leadAfterLostTransfers)
	}
}

func leadAfterLostTransfers(t *testing.T) {
	c := newSimCluster(t)
	defer c.endAll()
	c.startAll()
	c.expectAppend("before")
	old := c.leader()
	// The disks of the others hang: they answer heartbeats and nothing else.
	c.net.setDrop(func(from, _ string, req *raft.AppendEntriesRequest) bool {
		if from != old || isHeartbeat(req) {
			return false
		}
		time.Sleep(5 * time.Second)
		return true
	})
	go submit(c.node(old), alone(add("s", "hangs")))
	time.Sleep(20 * time.Millisecond)
	for range 4 {
		c.handOver(old)
		time.Sleep(100 * time.Millisecond)
	}
	c.net.partition([]string{old}, c.others(old))
	c.eventually("another leads", func() bool {
		return c.node(c.others(old)[0]).IsLeader() || c.node(c.others(old)[1]).IsLeader()
	})
	time.Sleep(7 * time.Second)
	c.net.setDrop(nil)
	c.net.heal()
	c.settle()
	if err := c.node(c.leader()).TransferTo(c.node(old)); err != nil {
		t.Fatalf("hand leadership back: %v", err)
	}
	c.eventually("it leads and takes writes", func() bool { return c.leader() == old })
	c.expectAppend("again")
}

// The removal of a leader that cannot hand over goes on without a successor.
func TestALeaderThatCannotHandOverIsRemoved(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.startAll()
		c.expectAppend("before")
		c.settle()
		old := c.leader()
		c.net.refuseTransfers()
		c.letLeave()
		c.remove(old)
		c.drop(old)
		c.expectAppend("after")
	})
}

// Should Raft refuse entries for ever all the same, the process ends and is started again.
func TestALeaderThatCanNeverProposeStops(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		stopped := make(chan error, 1)
		c.tune = func(name string, cfg *consensus.Config) {
			cfg.Fatal = func(code int, err error) {
				if name != "n2" || code != consensus.ExitError {
					t.Errorf("%s stopped with code %d: %v", name, code, err)
				}
				stopped <- err
			}
		}
		c.startAll()
		c.expectAppend("before")
		c.settle()
		if c.leader() == "n2" {
			if err := c.node("n2").TransferTo(c.node("n1")); err != nil {
				t.Fatalf("hand leadership to n1: %v", err)
			}
			c.settle()
		}
		c.node("n2").HangTransfer()
		if err := c.node(c.leader()).TransferTo(c.node("n2")); err != nil {
			t.Fatalf("hand leadership to n2: %v", err)
		}
		began := time.Now()
		err := <-stopped
		if !strings.Contains(err.Error(), "start the node again") || time.Since(began) > time.Minute {
			t.Errorf("it stopped after %v: %v", time.Since(began), err)
		}
		if err := c.node("n2").Abandon(); err != nil && !errors.Is(err, context.Canceled) {
			t.Errorf("end of n2: %v", err)
		}
		c.forget("n2")
		c.expectAppend("after")
	})
}
