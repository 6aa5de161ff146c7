package consensus_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/fault"
)

// simPower is the power of the nodes, and the disks of their raft logs: a sync takes its time,
// and a node without power loses the writes that were not synced.
type simPower struct {
	mu    sync.Mutex
	rng   *rand.Rand
	nodes map[string]*simMachine
}

type simMachine struct {
	*fault.Power
	off   chan struct{} // closed with Cut
	syncs time.Duration // how long one takes, negative: up to 12 ms
}

func newSimPower(seed uint64) *simPower {
	return &simPower{rng: rand.New(rand.NewPCG(seed, 99)), nodes: map[string]*simMachine{}}
}

func (p *simPower) intn(n int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.rng.IntN(n)
}

// plug gives a node that starts its power.
func (p *simPower) plug(name string, cfg *consensus.Config) {
	m := &simMachine{Power: fault.NewPower("*.wal"), off: make(chan struct{}), syncs: -1}
	p.mu.Lock()
	p.nodes[name] = m
	p.mu.Unlock()
	cfg.Seam = func(s fault.Step) error {
		if s.Op == fault.OpSync && s.After && filepath.Ext(s.Path) == ".wal" {
			sleep(m.off, p.duration(m))
		}
		return m.Seam(s)
	}
	fatal := cfg.Fatal
	cfg.Fatal = func(code int, err error) {
		if !m.Gone() {
			fatal(code, err)
		}
	}
}

// duration is how long the next sync takes.
func (p *simPower) duration(m *simMachine) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if m.syncs >= 0 {
		return m.syncs
	}
	return time.Duration(p.rng.IntN(6)*p.rng.IntN(6)) * time.Millisecond / 2
}

// slow sets how long each sync of a node takes from now on.
func (p *simPower) slow(name string, each time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.nodes[name].syncs = each
}

// settle lets a node finish the entries that wait for its disk: Raft does not answer for
// entries that it has not applied when it shuts down, and somebody would wait for ever.
func (p *simPower) settle(name string) {
	p.slow(name, 0)
	time.Sleep(20 * time.Millisecond)
}

// lose cuts a node's power.
func (p *simPower) lose(name string, node *consensus.Node) error {
	p.mu.Lock()
	m := p.nodes[name]
	p.mu.Unlock()
	m.Cut()
	close(m.off)
	time.Sleep(time.Millisecond) // calls that wait for the disk fail
	_ = node.Abandon()
	for path, b := range m.Left(p.intn) {
		if _, err := os.Stat(path); err != nil {
			continue // it was deleted
		}
		if err := os.WriteFile(path, b, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// The leader's disk works on entries that one follower has already. Both lose their power.
// Without that follower nobody has the entries, and other ones take their place: nothing may
// have been made of them.
func TestPowerLossInTheMiddleOfALeadersSync(t *testing.T) {
	slow.Test(t)
	for seed := range uint64(10) {
		synctest.Test(t, func(t *testing.T) {
			c := newSimCluster(t)
			defer c.endAll()
			c.power = newSimPower(seed)
			l := &simLedger{acked: map[string]event.Position{}}
			c.startAll()
			c.eventually("there is a leader", func() bool { return c.leader() != "" })
			leader := c.leader()
			one, other := c.others(leader)[0], c.others(leader)[1]
			stop := make(chan struct{})
			var clients sync.WaitGroup
			for _, name := range []string{"a", "b"} {
				s := &simClient{cluster: c, ledger: l, name: name, rng: rand.New(rand.NewPCG(seed, 1)), fixed: []string{leader, one}}
				clients.Go(func() { s.run(stop) })
			}
			time.Sleep(time.Second)
			c.net.partition([]string{other}, []string{leader, one})
			time.Sleep(100 * time.Millisecond)
			c.power.slow(leader, time.Second)
			time.Sleep(300 * time.Millisecond)
			status, err := c.node(leader).Status()
			if err != nil || !slices.ContainsFunc(status.Members, func(m consensus.MemberStatus) bool { return !m.Leader && m.Match > status.AppliedIndex }) {
				t.Errorf("no entry waits for the leader's disk: %+v, %v", status, err)
			}
			c.end(leader, true)
			c.end(one, true)
			c.net.heal()
			c.start(leader)
			time.Sleep(3 * time.Second)
			c.start(one)
			time.Sleep(time.Second)
			close(stop)
			clients.Wait()
			c.verify(l)
		})
	}
}

// Nodes lose their power while a cluster grows from one to three, and right after a leader whose
// disk is behind has handed over.
func TestPowerLossWhileAClusterChanges(t *testing.T) {
	slow.Test(t)
	for seed := range uint64(6) {
		synctest.Test(t, func(t *testing.T) { changeAmongPowerLosses(t, seed) })
	}
}

func changeAmongPowerLosses(t *testing.T, seed uint64) {
	c := newSimCluster(t)
	defer c.endAll()
	c.names, c.power = []string{"n1"}, newSimPower(seed)
	rng := rand.New(rand.NewPCG(seed, 2))
	upTo := func(ms int) time.Duration { return time.Duration(rng.IntN(ms)) * time.Millisecond }
	l := &simLedger{acked: map[string]event.Position{}}
	c.startAll()
	stop := make(chan struct{})
	var clients sync.WaitGroup
	for i, name := range []string{"a", "b", "c"} {
		s := &simClient{cluster: c, ledger: l, name: name, rng: rand.New(rand.NewPCG(seed, uint64(i+3))), fixed: []string{"n1", "n2", "n3"}}
		clients.Go(func() { s.run(stop) })
	}
	lose := func(name string) {
		c.power.slow(name, upTo(60))
		time.Sleep(upTo(100))
		c.end(name, true)
		time.Sleep(upTo(300))
		c.startAll()
		time.Sleep(upTo(900))
	}
	for _, name := range []string{"n2", "n3"} {
		lose("n1")
		c.join(name)
		lose(c.names[rng.IntN(len(c.names))])
		c.eventuallyMembers(strings.Join(c.names, " "))
	}
	for range 4 {
		c.eventually("there is a leader", func() bool { return c.leader() != "" })
		old := c.leader()
		c.power.slow(old, upTo(300))
		time.Sleep(upTo(100))
		c.handOver(old)
		lose(old)
	}
	close(stop)
	clients.Wait()
	c.verify(l)
}
