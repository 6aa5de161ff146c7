package consensus_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
)

// cloned is a cluster in which the data directory of n3 was copied to "copy". Both are stopped.
type cloned struct {
	*simCluster
	ledger  *simLedger
	stopped chan string // the processes that have found themselves to be clones
	adjust  func(name string, cfg *consensus.Config)
}

func withClone(t *testing.T, test func(c *cloned)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &cloned{onlyFirst(t, "n1", "n2", "n3"), &simLedger{acked: map[string]event.Position{}}, make(chan string, 2), func(string, *consensus.Config) {}}
		defer c.endAll()
		defer c.end("copy", true)
		c.append(c.ledger, c.openSession(), 1)
		time.Sleep(3 * time.Second) // the addresses are committed
		c.end("n3", false)
		if err := os.CopyFS(filepath.Join(c.dir, "copy"), os.DirFS(filepath.Join(c.dir, "n3"))); err != nil {
			t.Fatal(err)
		}
		c.tune = func(name string, cfg *consensus.Config) {
			if name == "copy" {
				cfg.Name = "n3"
			}
			cfg.Fatal = func(code int, err error) {
				if code != consensus.ExitClone || !errors.Is(err, consensus.ErrClone) {
					t.Errorf("%s stopped with code %d: %v", name, code, err)
				}
				c.stopped <- name
			}
			c.adjust(name, cfg)
		}
		test(c)
	})
}

// expectStop waits until one process stops, and the other one holds the place of n3.
func (c *cloned) expectStop(stops, stays string) {
	c.Helper()
	select {
	case name := <-c.stopped:
		if name != stops {
			c.Fatalf("%s has stopped, want %s", name, stops)
		}
	case <-time.After(time.Minute):
		c.Fatalf("%s does not stop", stops)
	}
	c.end(stops, true)
	c.expectHolder(stays)
}

func (c *cloned) expectHolder(name string) {
	c.Helper()
	c.names = []string{"n1", "n2", name}
	c.verify(c.ledger)
	time.Sleep(10 * time.Second)
	if len(c.stopped) > 0 {
		c.Fatalf("%s has stopped", <-c.stopped)
	}
	v := c.node("n1").View()
	defer v.Close()
	if row, err := v.Member(c.node(name).ServerID()); err != nil || row.RaftAddress != name {
		c.Errorf("the committed address is %q, %v; want %q", row.RaftAddress, err, name)
	}
}

func TestACloneStopsAndItsOriginalStays(t *testing.T) {
	for name, prepare := range map[string]func(c *cloned){
		"at another address":             func(*cloned) {},
		"that cannot reach the others":   func(c *cloned) { c.net.partition([]string{"copy"}, []string{"n1", "n2"}) },
		"that cannot reach its original": func(c *cloned) { c.net.partition([]string{"copy"}, []string{"n3"}) },
		"that advertises the original's address": func(c *cloned) {
			c.adjust = func(_ string, cfg *consensus.Config) { cfg.RaftAdvertise = "n3" }
		},
	} {
		t.Run(name, func(t *testing.T) {
			withClone(t, func(c *cloned) {
				c.start("n3")
				c.expectHolder("n3")
				prepare(c)
				c.start("copy")
				for range 100 {
					if got := c.node("n1").PeerAddress(raftID(c.node("n3"))); got != "n3" {
						c.Fatalf("n1 calls n3 at %q", got)
					}
					time.Sleep(10 * time.Millisecond)
				}
				c.expectStop("copy", "n3")

				// The copy has lost nothing, and takes over once the original is gone.
				c.end("n3", false)
				c.net.heal()
				c.adjust = func(string, *consensus.Config) {}
				c.start("copy")
				c.expectHolder("copy")
			})
		})
	}
}

// The original's own state still has its address as the committed one.
func TestAnOriginalThatReturnsAfterItsMoveStops(t *testing.T) {
	for name, adjust := range map[string]func(string, *consensus.Config){
		"if the others tell it": func(string, *consensus.Config) {},
		"if no answer tells it": withoutHolders,
	} {
		t.Run(name, func(t *testing.T) {
			withClone(t, func(c *cloned) {
				c.start("copy")
				c.expectHolder("copy")
				c.adjust = adjust
				c.start("n3")
				if name == "if no answer tells it" {
					// The others forget the copy's address.
					c.net.partition([]string{"copy"}, []string{"n1", "n2"})
				}
				c.eventually("n3 stops", func() bool { return len(c.stopped) > 0 })
				c.net.heal()
				c.expectStop("n3", "copy")
			})
		})
	}
}

func TestANodeThatMovesIsNoCloneOfItself(t *testing.T) {
	withClone(t, func(c *cloned) {
		c.adjust = func(_ string, cfg *consensus.Config) { // a proxy passes calls for the old address on
			connect := cfg.Network
			cfg.Network = func(n *consensus.Node) (consensus.Network, error) {
				port, err := connect(n)
				c.net.mu.Lock()
				defer c.net.mu.Unlock()
				c.net.nodes["n3"] = port.(*simPort)
				return port, err
			}
		}
		c.start("copy")
		c.expectHolder("copy")
		c.net.mu.Lock()
		defer c.net.mu.Unlock()
		delete(c.net.nodes, "n3")
	})
}

func TestACopyOfASingleNodeRunsBesideIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := onlyFirst(t, "n1")
		defer c.endAll()
		time.Sleep(3 * time.Second) // the address is committed
		c.end("n1", false)
		if err := os.CopyFS(filepath.Join(c.dir, "copy"), os.DirFS(filepath.Join(c.dir, "n1"))); err != nil {
			t.Fatal(err)
		}
		c.start("n1")
		c.tune = func(_ string, cfg *consensus.Config) {
			cfg.Name, cfg.Seeds, cfg.Peers = "n1", nil, []consensus.Peer{{Name: "n1", Address: "copy"}}
		}
		c.names = append(slices.Clone(c.names), "copy")
		c.start("copy")
		time.Sleep(10 * time.Second)
		c.eventually("both are ready", c.allReady)
	})
}

// withoutHolders lets a node hear only what the nodes of 0.6.0 say in an Introduction.
func withoutHolders(_ string, cfg *consensus.Config) {
	connect := cfg.Network
	cfg.Network = func(n *consensus.Node) (consensus.Network, error) {
		port, err := connect(n)
		return answersWithoutHolder{port, n}, err
	}
}

type answersWithoutHolder struct {
	consensus.Network
	node *consensus.Node
}

func (e answersWithoutHolder) Introduce(ctx context.Context, address string, own consensus.Introduction) (consensus.Introduction, error) {
	in, err := e.Network.Introduce(ctx, address, own)
	if address != e.node.PeerAddress(raftID(e.node)) {
		in.Holder = ""
	}
	return in, err
}

func raftID(n *consensus.Node) raft.ServerID { return raft.ServerID(n.ServerID()) }
