package consensus_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/slow"
)

// settled starts a cluster on a network that does not tell of ended processes.
func settled(t *testing.T) (c *simCluster, leader string, followers []string) {
	c = newSimCluster(t)
	c.net.silent = true
	c.startAll()
	c.settle()
	return c, c.leader(), c.others(c.leader())
}

func lostAt(n *consensus.Node) []string {
	lost, _ := n.LostMembers()
	return lost
}

func TestTheLeaderNamesASilentFollowerAndStays(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, leader, followers := settled(t)
		defer c.endAll()
		term := c.node(leader).Term()
		_, outdated := c.node(leader).LostMembers()
		select {
		case <-outdated:
			t.Fatal("the list of an idle cluster has changed")
		case <-time.After(5 * time.Second):
		}
		c.net.partition(followers[:1], []string{leader, followers[1]})
		<-outdated
		if got, want := lostAt(c.node(leader)), c.node(followers[0]).ServerID(); !slices.Equal(got, []string{want}) {
			t.Errorf("got %q, want %s", got, want)
		}
		c.net.heal()
		c.eventually("the follower is back", func() bool { return len(lostAt(c.node(leader))) == 0 })
		if c.leader() != leader || c.node(leader).Term() != term {
			t.Errorf("%q leads, and term %d is over", c.leader(), term)
		}
	})
}

func TestNobodyIsLostInAHandover(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, leader, followers := settled(t)
		defer c.endAll()
		time.Sleep(2 * time.Second)
		next := c.node(followers[0])
		go func() { _ = c.node(leader).TransferTo(next) }() // checked below
		for end := time.After(2 * time.Second); end != nil; {
			lost, outdated := next.LostMembers()
			if len(lost) > 0 {
				t.Fatalf("got %q as lost", lost)
			}
			select {
			case <-outdated:
			case <-end:
				end = nil
			}
		}
		if c.leader() != followers[0] {
			t.Errorf("%q leads", c.leader())
		}
	})
}

// The new leader has its majority before the last follower answers for the first time.
func TestAfterAnElectionOnlyTheFormerLeaderIsLost(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		c.names, c.net.silent = []string{"n1", "n2", "n3", "n4", "n5"}, true
		c.startAll()
		defer c.endAll()
		c.settle()
		time.Sleep(2 * time.Second)
		former := c.leader()
		want, followers := []string{c.node(former).ServerID()}, c.others(former)
		c.net.setDrop(func(from, to string, _ *raft.AppendEntriesRequest) bool {
			if distant := followers[0]; from != former && (to == distant || from == distant && to == followers[1]) {
				time.Sleep(200 * time.Millisecond)
			}
			return false
		})
		c.end(former, true)
		c.eventually("a loss", func() bool { return c.leader() != "" && len(lostAt(c.node(c.leader()))) > 0 })
		for range 200 {
			if got := lostAt(c.node(c.leader())); !slices.Equal(got, want) {
				t.Fatalf("got %q as lost, want %q", got, want)
			}
			time.Sleep(10 * time.Millisecond)
		}
	})
}

// The leader takes the followers' questions, and never answers them.
func TestReadsAtFollowersGoOnWithTheNextLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, leader, followers := settled(t)
		defer c.endAll()
		thaw := make(chan struct{})
		defer close(thaw)
		c.net.setDelay(func(_, to string, _ byte) {
			if to == leader {
				<-thaw
			}
		})
		read := make(chan error, 2)
		for _, name := range followers {
			go func() { read <- c.node(name).Await(t.Context(), true, 0) }()
		}
		synctest.Wait()
		c.net.partition([]string{leader}, followers)
		for range followers {
			select {
			case err := <-read:
				if err != nil {
					t.Error(err)
				}
			case <-time.After(3 * time.Second):
				t.Fatal("a read still waits for the lost leader")
			}
		}
		if got, want := lostAt(c.node(c.leader())), c.node(leader).ServerID(); !slices.Equal(got, []string{want}) {
			t.Errorf("got %q as lost, want %s", got, want)
		}
		if got := lostAt(c.node(leader)); len(got) > 0 {
			t.Errorf("the node that is cut off names %q", got)
		}
	})
}

// Raft alone needs up to three heartbeat timeouts. Any election may end in a tie, so the limit is for the median.
func TestALostLeaderHasASuccessorWithinTwoTimeouts(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var took []time.Duration
	for range 9 {
		synctest.Test(t, func(t *testing.T) {
			c, leader, _ := settled(t)
			defer c.endAll()
			time.Sleep(time.Second)
			c.end(leader, true)
			died := time.Now()
			c.eventually("its successor", func() bool { return c.leader() != "" && c.leader() != leader })
			took = append(took, time.Since(died))
		})
	}
	if slices.Sort(took); took[len(took)/2] > 600*time.Millisecond {
		t.Errorf("elections took %v", took)
	}
	t.Log(took)
}
