package consensus_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus"
)

// A node that replaces another is ready when it has its vote: from that moment on the
// cluster does without any one of the others.
func TestReadyReplacementBearsTheLossOfAnother(t *testing.T) {
	t.Parallel()
	for name, late := range map[string]bool{"the other knows its vote": false, "the other does not know its vote yet": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newSimCluster(t)
				defer c.endAll()
				c.startAll()
				c.eventually("all are ready", c.allReady)
				lost := c.leader()
				c.lose(lost)
				c.eventually("another leader", func() bool { return c.leader() != "" })
				leader := c.leader()
				if _, err := c.node(leader).ExpectReplacement(t.Context(), lost, ""); err != nil {
					t.Fatal(err)
				}
				c.start(lost)
				if late {
					other := slices.DeleteFunc(c.others(lost), func(name string) bool { return name == leader })[0]
					c.hideVote(c.node(lost).ServerID(), other)
				}
				c.eventually("the new node is ready", func() bool {
					err := c.node(lost).Ready()
					if err == nil && c.suffrage(lost) != voter {
						t.Errorf("%s is ready and does not vote", lost)
					}
					return err == nil
				})
				c.lose(leader)
				c.net.setDrop(nil)
				c.eventually("the other two have a leader", func() bool { return c.leader() != "" })
			})
		})
	}
}

// A node that joins says why it is not ready, and one that is removed is not ready any
// more.
func TestNodeWithoutVoteIsNotReady(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := onlyFirst(t, "n1", "n2", "n3")
		defer c.endAll()
		c.join("n4")
		c.cutOffOnItsWayIn("n4")
		c.net.heal()
		c.eventually("n4 has caught up and waits for its vote", func() bool {
			err := c.node("n4").Ready()
			if err == nil {
				t.Fatalf("n4 is ready as a %s", c.suffrage("n4"))
			}
			return strings.Contains(err.Error(), consensus.ErrNoVote.Message)
		})
		c.eventually("n4 is ready", func() bool { return c.node("n4").Ready() == nil })
		if got := c.suffrage("n4"); got != voter {
			t.Errorf("n4 is ready as a %q", got)
		}
	})
}

// lose ends a node for good, with its disk.
func (c *simCluster) lose(name string) {
	c.Helper()
	c.end(name, true)
	if err := os.RemoveAll(filepath.Join(c.dir, name)); err != nil {
		c.Fatal(err)
	}
}

// hideVote keeps the entry that makes a server a voter, and all later ones, from a node.
func (c *simCluster) hideVote(server, from string) {
	var hidden atomic.Uint64
	c.net.setDrop(func(_, to string, req *raft.AppendEntriesRequest) bool {
		for _, entry := range req.Entries {
			if entry.Type == raft.LogConfiguration && votesIn(raft.DecodeConfiguration(entry.Data), server) {
				hidden.CompareAndSwap(0, entry.Index)
			}
		}
		first := hidden.Load()
		return to == from && first > 0 && len(req.Entries) > 0 && req.Entries[len(req.Entries)-1].Index >= first
	})
}

func votesIn(configuration raft.Configuration, id string) bool {
	return slices.ContainsFunc(configuration.Servers, func(s raft.Server) bool {
		return string(s.ID) == id && s.Suffrage == raft.Voter
	})
}
