package consensus_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/coretest"
	"github.com/edri-io/edri/internal/base/slow"
)

// wrongRegisters decides otherwise than its peers, once it is told to, for one
// operation; nobody is told a wrong result.
type wrongRegisters struct {
	registers
	wrong *atomic.Bool
}

func (w wrongRegisters) Apply(tx *core.Tx, op uint32, body []byte) ([]byte, error) {
	if w.wrong != nil && w.wrong.CompareAndSwap(true, false) {
		tx.Put([]byte("a row"), []byte("that no other node has"))
	}
	return w.registers.Apply(tx, op, body)
}

// simStops are the ends of nodes by themselves.
type simStops struct {
	mu   sync.Mutex
	code map[string]int
	err  map[string]error
}

func (s *simStops) of(name string) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.code[name], s.err[name]
}

func (s *simStops) forget(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.code, name)
	delete(s.err, name)
}

// diverge runs a cluster in which the named node applies one operation wrongly, and
// calls stopped when a node stops.
func diverge(t *testing.T, names []string, wrongNode string, stopped ...func(*simCluster)) (*simCluster, *simStops) {
	c := newSimCluster(t)
	c.names = names
	stops := &simStops{code: map[string]int{}, err: map[string]error{}}
	wrong := &atomic.Bool{}
	began := time.Now()
	c.tune = func(name string, cfg *consensus.Config) {
		if len(stopped) > 0 && name == wrongNode {
			time.Sleep(500 * time.Millisecond) // it asks half a second after the others
		}
		cfg.HashInterval = 10
		machine := wrongRegisters{}
		if name == wrongNode {
			machine.wrong = wrong
		}
		mux, err := core.NewMux(coretest.Machine(machine))
		if err != nil {
			t.Fatal(err)
		}
		cfg.Machines = mux
		cfg.Fatal = func(code int, err error) {
			stops.mu.Lock()
			defer stops.mu.Unlock()
			stops.code[name], stops.err[name] = code, err
			for _, f := range stopped {
				f(c)
			}
		}
	}
	c.startAll()
	c.eventually("all are ready", c.allReady)
	for i := range 5 {
		c.must(alone(register(16, fmt.Sprint("right", i))))
	}
	// All of it between the moments in which the others ask.
	time.Sleep(time.Second - time.Since(began)%time.Second + 50*time.Millisecond)
	wrong.Store(true)
	for i := range 15 {
		c.must(alone(register(16, fmt.Sprint("then", i))))
	}
	return c, stops
}

func TestANodeWhoseStateIsNotTheMajoritysStops(t *testing.T) {
	t.Parallel()
	for _, wrong := range []string{"n1", "n2", "n3"} { // a follower, or the leader
		t.Run(wrong, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c, stops := diverge(t, []string{"n1", "n2", "n3"}, wrong)
				defer c.endAll()
				c.eventually("the node stops", func() bool { _, err := stops.of(wrong); return err != nil })
				code, err := stops.of(wrong)
				if code != consensus.ExitCorruption || !errors.Is(err, consensus.ErrDiverged) {
					t.Errorf("stopped with code %d: %v", code, err)
				}
				t.Log(err)
				// The others know why, and go on.
				c.eventually("the others' alarms", func() bool {
					for _, name := range c.others(wrong) {
						status, err := c.node(name).Status()
						if err != nil || !status.Diverged || len(status.Alarms) != 1 {
							return false
						}
					}
					return true
				})
				_ = c.node(wrong).Abandon()
				c.forget(wrong)
				c.eventually("another leader", func() bool { return c.leader() != "" })
				c.must(alone(register(16, "on")))
				for _, name := range c.others(wrong) {
					if code, err := stops.of(name); err != nil {
						t.Errorf("%s stopped too, with code %d: %v", name, code, err)
					}
				}
				// It is wrong for ever, also after a restart.
				stops.forget(wrong)
				c.start(wrong)
				c.eventually("the node stops again", func() bool { _, err := stops.of(wrong); return err != nil })
				if code, err := stops.of(wrong); code != consensus.ExitCorruption || !errors.Is(err, consensus.ErrDiverged) {
					t.Errorf("started again it stopped with code %d: %v", code, err)
				}
			})
		})
	}
}

// The others know of a node that differs although it has stopped before any of
// them could ask it, and do not forget, nor when they are started again: the alarm is
// over when it was removed.
func TestTheAlarmOutlivesTheNodeThatDiffers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, stops := diverge(t, []string{"n1", "n2", "n3"}, "n3", func(c *simCluster) {
			c.net.partition([]string{"n3"}, []string{"n1", "n2"})
		})
		defer c.endAll()
		for _, name := range []string{"n1", "n2"} {
			if status, err := c.node(name).Status(); err != nil || status.Diverged {
				t.Fatalf("%s has asked already: the stage does not show the trap any more: %v", name, err)
			}
		}
		c.eventually("the node stops", func() bool { _, err := stops.of("n3"); return err != nil })
		wrong := c.node("n3")
		c.forget("n3")
		defer func() { _ = wrong.Abandon() }()
		alarmed := func() bool {
			for _, name := range []string{"n1", "n2"} {
				status, err := c.node(name).Status()
				if err != nil || !status.Diverged || !strings.Contains(strings.Join(status.Alarms, "\n"), wrong.ServerID()+" has ") {
					return false
				}
			}
			return true
		}
		c.eventually("the alarms of those that go on", alarmed)
		c.eventually("another leader", func() bool { return c.leader() != "" })
		for i := range 400 { // so many checkpoints that none of then is kept
			c.must(alone(add("later", fmt.Sprint(i))))
		}
		time.Sleep(time.Minute)
		if !alarmed() {
			t.Error("the alarm was over with the node still a member")
		}
		for _, name := range []string{"n1", "n2"} {
			c.end(name, true)
			c.start(name)
		}
		c.eventually("the alarms of those that were started again", alarmed)
		c.eventually("another leader", func() bool { return c.leader() != "" })
		if _, err := c.node(c.leader()).RemoveMember(t.Context(), wrong.ServerID(), false); err != nil {
			t.Fatal(err)
		}
		c.eventually("the end of the alarm", func() bool {
			status, err := c.node("n1").Status()
			return err == nil && !status.Diverged && len(status.Alarms) == 0
		})
		kept := filepath.Join(c.dir, "n1", "differing.json")
		isGone := func() bool { _, err := os.Stat(kept); return errors.Is(err, fs.ErrNotExist) }
		if !isGone() {
			t.Error("what was kept for the alarm is still there")
		}
		c.end("n1", true)
		if err := os.WriteFile(kept, []byte("{"), 0o600); err != nil {
			t.Fatal(err)
		}
		c.start("n1")
		c.eventually("what cannot be understood is gone", isGone)
	})
}

// One to one nobody knows who is right.
func TestWithoutAMajorityADifferenceIsAnAlarmOnly(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, stops := diverge(t, []string{"n1", "n2"}, "n2")
		defer c.endAll()
		c.eventually("the alarm", func() bool {
			for _, name := range c.names {
				status, err := c.node(name).Status()
				if err != nil || !status.Diverged || !strings.Contains(strings.Join(status.Alarms, "\n"), "differ") {
					return false
				}
			}
			return true
		})
		time.Sleep(5 * time.Second)
		for _, name := range c.names {
			if code, err := stops.of(name); err != nil {
				t.Errorf("%s stopped with code %d: %v", name, code, err)
			}
		}
	})
}

// Where segments end is decided in apply, so that it must not follow a node's own
// configuration, which may change at a rolling restart.
func TestNodesWithAnotherSegmentSizeDecideTheSame(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		sizes := map[string]int64{}
		c.tune = func(name string, cfg *consensus.Config) {
			cfg.HashInterval, cfg.SegmentBytes = 10, max(sizes[name], 1<<10)
		}
		c.startAll()
		for i, name := range c.names {
			c.eventually("all are ready", c.allReady)
			c.end(name, i%2 == 0)
			sizes[name] = 8 << 10
			c.start(name)
			c.eventually("all are ready", c.allReady)
			for j := range 40 {
				c.must(alone(add("a", fmt.Sprint(i, " ", j))))
			}
		}
		c.eventually("all have told the same hash", func() bool {
			status, err := c.node("n1").Status()
			if err != nil || status.Diverged || len(status.Members) < 3 {
				return false
			}
			first := status.Members[0].Pulse.Checkpoint
			for _, m := range status.Members {
				if m.Pulse.Checkpoint != first || first.Index < 100 {
					return false
				}
			}
			return true
		})
	})
}
