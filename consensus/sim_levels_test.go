package consensus_test

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/coretest"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// belowFloor is the feature level of a release that cannot run beside this one.
const belowFloor = feature.Floor - 1

// newerRegisters have operation 17 only at the newest feature level. It fails with exists when it is executed.
type newerRegisters struct{ registers }

func (newerRegisters) Level(op uint32, _ []byte) uint32 {
	if op == 17 {
		return feature.Newest
	}
	return feature.First
}

// leveledCluster is a cluster whose nodes get their binary's level and their hold at each start.
type leveledCluster struct {
	*simCluster
	binaries map[string]uint32 // default: the newest level
	holds    map[string]bool
	// lowLoops counts the leader's loops that have started below the floor on a node with the newest binary.
	lowLoops atomic.Int32
}

// withLevels runs a test with three nodes that have not started, and whose binaries have the given level.
func withLevels(t *testing.T, binary uint32, test func(c *leveledCluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &leveledCluster{simCluster: newSimCluster(t), holds: map[string]bool{}}
		c.binaries = map[string]uint32{"n1": binary, "n2": binary, "n3": binary}
		c.tune = c.configure
		defer c.endAll()
		test(c)
	})
}

func (c *leveledCluster) configure(name string, cfg *consensus.Config) {
	mux, err := core.NewMux(coretest.Machine(newerRegisters{}))
	if err != nil {
		c.Fatal(err)
	}
	cfg.Machines, cfg.FeatureLevel, cfg.HoldFeatureLevel = mux, c.binaries[name], c.holds[name]
	if cfg.FeatureLevel == 0 {
		cfg.Leading = append(cfg.Leading, func(_ context.Context, n *consensus.Node) error {
			if levelOf(n) < feature.Floor {
				c.lowLoops.Add(1)
			}
			return nil
		})
	}
}

func levelOf(n *consensus.Node) uint32 {
	v := n.View()
	defer v.Close()
	return v.Feature
}

// upgrade restarts a node with the newest binary.
func (c *leveledCluster) upgrade(name string, hold bool) {
	c.end(name, false)
	delete(c.binaries, name)
	c.holds[name] = hold
	c.start(name)
}

// awaitLevel waits until all running nodes have a level.
func (c *simCluster) awaitLevel(want uint32) {
	c.Helper()
	c.eventually("the nodes have the level", func() bool {
		return !slices.ContainsFunc(c.names, func(name string) bool {
			return c.node(name) != nil && levelOf(c.node(name)) != want
		})
	})
}

// expectFloorStays gives the level time to rise, and fails if a running node is not at the floor then.
func (c *leveledCluster) expectFloorStays(when string) {
	c.Helper()
	c.eventually("a node leads", func() bool { return c.leader() != "" })
	time.Sleep(20 * time.Second) // of the simulated clock
	for _, name := range c.names {
		if n := c.node(name); n != nil && levelOf(n) != feature.Floor {
			c.Fatalf("%s: %s has level %d, want %d", when, name, levelOf(n), feature.Floor)
		}
	}
}

// expectNewerRefused fails unless a node refuses the newer operation with invalid, and with the given text.
func (c *leveledCluster) expectNewerRefused(name, text string) {
	c.Helper()
	_, err := submit(c.node(name), alone(register(17, "x")))
	if err == nil || err.Code != event.CodeInvalid || !strings.Contains(err.Message, text) {
		c.Errorf("the newer operation at %s: got %v, want invalid with %q", name, err, text)
	}
}

func (c *leveledCluster) expectNewerExecuted() {
	c.Helper()
	c.awaitLevel(feature.Newest)
	c.eventually("the newer operation is executed", func() bool {
		_, err := submit(c.node("n1"), alone(register(17, "x")))
		return err != nil && err.Code == event.CodeExists
	})
}

func (c *leveledCluster) expectHolders(at string, want ...string) {
	c.Helper()
	status, err := c.node(at).Status()
	var got []string
	for _, id := range status.LevelHeldBy {
		name, _, _ := strings.Cut(id, ".")
		got = append(got, name)
	}
	if err != nil || !slices.Equal(got, want) {
		c.Errorf("%s says that %q hold the level, want %q; error %v", at, got, want, err)
	}
}

func TestTheFeatureLevelRisesWhenEveryNodeIsUpgraded(t *testing.T) {
	withLevels(t, feature.Floor, func(c *leveledCluster) {
		c.startAll()
		for _, name := range []string{"n1", "n2"} {
			c.eventually("all are ready", c.allReady)
			c.upgrade(name, false)
			c.expectFloorStays("beside an older node")
			c.expectNewerRefused(name, "until every node runs a version that supports it")
		}
		c.end("n3", false)
		c.expectFloorStays("while the older node is down")
		c.upgrade("n3", false)
		c.expectNewerExecuted()

		// An older binary does not start on this state, nor join with an empty disk.
		c.end("n3", false)
		c.binaries["n3"], c.binaries["n4"] = feature.Floor, feature.Floor
		if err := c.tryStart("n3"); !errors.Is(err, core.ErrUndecodable) || !strings.Contains(err.Error(), "feature level") {
			c.Errorf("the older binary started: %v", err)
		}
		c.dir = simDir(c.T)
		for _, name := range []string{"n3", "n4"} {
			if code, err := c.startToFail(name); code != consensus.ExitUndecodable || !strings.Contains(err.Error(), "feature level") {
				c.Errorf("the older binary with the empty disk of %s stopped with code %d: %v", name, code, err)
			}
		}
	})
}

func TestOneMemberHoldsTheFeatureLevel(t *testing.T) {
	withLevels(t, feature.Floor, func(c *leveledCluster) {
		c.startAll()
		for _, name := range c.names {
			c.eventually("all are ready", c.allReady)
			c.upgrade(name, name == "n2")
		}
		for _, leader := range c.names {
			c.eventually(leader+" leads", func() bool {
				if now := c.leader(); now != "" && now != leader {
					_ = c.node(now).TransferTo(c.node(leader)) // a failed transfer is repeated
				}
				return c.leader() == leader
			})
			c.expectFloorStays("under " + leader)
			for _, name := range c.names {
				c.expectHolders(name, "n2")
				c.expectNewerRefused(name, "remove the setting hold-feature-level from n2")
			}
		}
		c.must(alone(add("a", "1")))

		c.end("n2", true)
		c.expectFloorStays("while the holder is down")
		c.expectHolders("n1", "n2")
		c.endAll()
		c.start("n1")
		c.start("n3")
		c.expectFloorStays("before the holder has reported")
		c.expectNewerRefused("n1", "hold-feature-level")

		c.upgrade("n2", false)
		c.expectNewerExecuted()
		c.expectHolders("n1")
	})
}

func TestAHeldClusterReturnsToThePreviousBinary(t *testing.T) {
	withLevels(t, 0, func(c *leveledCluster) {
		c.holds["n3"] = true
		c.startAll()
		c.expectFloorStays("in a new cluster")
		c.must(alone(add("a", "1")))
		for _, name := range c.names {
			c.end(name, false)
			c.binaries[name], c.holds[name] = feature.Floor, false
			c.start(name)
			c.eventually("all are ready", c.allReady)
		}
		c.expectFloorStays("after the return")
		c.expectSameState()
	})
}

func TestAHoldAfterTheRiseHasNoEffect(t *testing.T) {
	withLevels(t, 0, func(c *leveledCluster) {
		c.startAll()
		c.awaitLevel(feature.Newest)
		settle()
		c.upgrade("n1", true)
		c.expectNewerExecuted()
		c.expectHolders("n1")
	})
}

func TestTheFirstLeaderRaisesOldDataToTheFloor(t *testing.T) {
	withLevels(t, belowFloor, func(c *leveledCluster) {
		c.startAll()
		c.awaitLevel(belowFloor)
		c.must(alone(add("a", "1")))
		settle()
		c.endAll()

		c.upgrade("n1", true)
		settle()
		if _, err := submit(c.node("n1"), alone(add("a", "2"))); err == nil || err.Code != event.CodeUnavailable {
			c.Errorf("a commit below the floor: got %v, want unavailable", err)
		}
		c.upgrade("n2", true)
		for c.leader() == "" { // n3 stays down
			time.Sleep(time.Millisecond)
		}
		if got := levelOf(c.node(c.leader())); got != feature.Floor {
			c.Errorf("the leader begins to work at level %d, want %d", got, feature.Floor)
		}
		c.must(alone(add("a", "2")))
		c.expectFloorStays("without the third node")
		if got := c.lowLoops.Load(); got > 0 {
			c.Errorf("%d loops of a leader have started below the floor", got)
		}

		if code, err := c.startToFail("n3"); code != consensus.ExitUndecodable {
			c.Errorf("the old binary stopped with code %d: %v", code, err)
		}
		for _, name := range []string{"n3", "n2", "n1"} {
			c.upgrade(name, false)
			c.eventually("all are ready", c.allReady)
		}
		c.expectNewerExecuted()
		c.expectSameState()
	})
}

func TestANodeExitsBesideABinaryBelowTheFloor(t *testing.T) {
	withLevels(t, belowFloor, func(c *leveledCluster) {
		c.startAll()
		c.awaitLevel(belowFloor)
		settle()
		c.end("n1", false)
		delete(c.binaries, "n1")
		c.first = c.names
		for _, name := range []string{"n1", "n4"} { // a member, and a node that wants to join
			code, err := c.startToFail(name)
			if code != consensus.ExitError || !errors.Is(err, consensus.ErrOldMember) || !strings.Contains(err.Error(), "stop all nodes") {
				c.Errorf("%s stopped with code %d: %v", name, code, err)
			}
		}

		// The attempt has changed nothing.
		c.binaries["n1"] = belowFloor
		c.start("n1")
		c.eventuallyMembers("n1 n2 n3")
		c.eventually("all are ready", c.allReady)
		c.awaitLevel(belowFloor)
	})
}

func TestARestoreRaisesTheLevelBeforeANodeRuns(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		backup uint32
		hold   bool
		want   uint32
	}{
		{feature.First, false, feature.Newest},
		{feature.First, true, feature.Floor},
		{feature.Floor, true, feature.Floor},
		{feature.Newest, true, feature.Newest},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newSimCluster(t)
			c.names = []string{"n1"}
			c.tune = func(_ string, cfg *consensus.Config) { cfg.FeatureLevel = test.backup }
			c.start("n1")
			defer c.endAll()
			c.eventually("n1 is ready", c.allReady)
			cfg := consensus.RestoreConfig{Dir: filepath.Join(simDir(t), "n1"), HoldFeatureLevel: test.hold}
			if got, err := restoreWith(cfg, c.backUp("a", nil)); err != nil || got.Level != test.want {
				t.Errorf("%+v: got level %d and %v", test, got.Level, err)
			}
		})
	}
}

// expectSameState waits until all nodes have applied the same entries, and compares the hashes of their states.
func (c *simCluster) expectSameState() {
	c.Helper()
	var hashes []uint64
	c.eventually("all nodes have applied the same entries", func() bool {
		var indexes []uint64
		hashes = nil
		for _, name := range c.names {
			v := c.node(name).View()
			indexes = append(indexes, v.Index)
			hashes = append(hashes, v.Hash)
			v.Close()
		}
		return len(slices.Compact(indexes)) == 1
	})
	if slices.Min(hashes) != slices.Max(hashes) || hashes[0] == 0 {
		c.Errorf("the nodes %q have the state hashes %x", c.names, hashes)
	}
}
