package consensus_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus"
)

// withStuckJoin starts a test while n4 cannot finish its join, for each of the reasons.
func withStuckJoin(t *testing.T, test func(c *simCluster, mend func())) {
	t.Parallel()
	for name, block := range map[string]func(c *simCluster){
		"the others cannot reach it": func(c *simCluster) {
			c.net.setDrop(func(_, to string, _ *raft.AppendEntriesRequest) bool { return to == "n4" })
		},
		"it never catches up": func(c *simCluster) {
			c.net.setDrop(func(_, to string, req *raft.AppendEntriesRequest) bool { return to == "n4" && !isHeartbeat(req) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := onlyFirst(t, "n1", "n2", "n3")
				defer c.endAll()
				block(c)
				c.letLeave()
				c.join("n4")
				c.eventuallyMembers("(n4) n1 n2 n3 changing")
				test(c, func() { c.net.setDrop(nil) })
			})
		})
	}
}

// within fails unless a condition holds well before the leader would abandon a join by itself.
func (c *simCluster) within(what string, ok func() bool) {
	c.Helper()
	began := time.Now()
	c.eventually(what, ok)
	if took := time.Since(began); took > 15*time.Second {
		c.Errorf("%s only after %v", what, took)
	}
}

func TestAStuckJoinCanBeRemoved(t *testing.T) {
	withStuckJoin(t, func(c *simCluster, mend func()) {
		ctx, cancel := context.WithTimeout(c.Context(), 5*time.Second)
		defer cancel()
		if _, err := c.node(c.others(c.leader())[0]).RemoveMember(ctx, "n4", false); err != nil {
			c.Fatal(err)
		}
		mend()
		for range 100 {
			if got := c.members(); got != "n1 n2 n3" {
				c.Fatalf("the members are %q", got)
			}
			time.Sleep(100 * time.Millisecond)
		}
		c.end("n4", true)
		if code, err := c.startToFail("n4"); code != consensus.ExitRemoved {
			c.Errorf("n4 stops with code %d: %v", code, err)
		}
	})
}

func TestAStuckJoinDoesNotBlockTheReplacementOfALostNode(t *testing.T) {
	withStuckJoin(t, func(c *simCluster, mend func()) {
		lost := c.others(c.leader())[0]
		c.lose(lost)
		if _, err := c.node(c.leader()).ExpectReplacement(c.Context(), lost, ""); err != nil {
			c.Fatal(err)
		}
		c.start(lost)
		c.within("the replacement votes", func() bool { return c.suffrage(lost) == voter })
		mend()
		c.eventuallyMembers("n1 n2 n3 n4")
	})
}

func TestAStuckJoinDoesNotBlockTheRemovalOfALostNode(t *testing.T) {
	withStuckJoin(t, func(c *simCluster, _ func()) {
		lost := c.others(c.leader())[0]
		c.drop(lost)
		c.within("the removal succeeds", func() bool {
			_, err := c.node(c.leader()).RemoveMember(c.Context(), lost, false)
			return err == nil
		})
	})
}

func TestAStuckReplacementDoesNotBlockAnotherOne(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := onlyFirst(t, "n1", "n2", "n3")
		defer c.endAll()
		lost := c.others(c.leader())[0]
		c.lose(lost)
		c.net.setDrop(func(_, to string, _ *raft.AppendEntriesRequest) bool { return to == "stuck" })
		c.tune = func(_ string, cfg *consensus.Config) { cfg.Name = lost }
		for _, name := range []string{"stuck", lost} {
			if _, err := c.node(c.leader()).ExpectReplacement(t.Context(), lost, ""); err != nil {
				t.Fatal(err)
			}
			c.end("stuck", true)
			c.start(name)
			c.eventually("a replacement is under way", func() bool { return strings.Contains(c.members(), "(") })
		}
		c.within("the second replacement votes", func() bool { return c.suffrage(lost) == voter })
		c.eventuallyMembers("n1 n2 n3")
	})
}
