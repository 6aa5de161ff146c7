package virtual

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/machines"
	"github.com/edri-io/edri/internal/ops"
	"github.com/edri-io/edri/internal/wire"
)

// Clock is the clock of one node. The zero Clock shows the real time until it jumps.
type Clock struct {
	// Replay makes the node's host replay each run at every turn. Set it before the node starts.
	Replay bool

	ahead   atomic.Int64 // of the real time, in nanoseconds
	jumping sync.Mutex   // held from a look at the node to the jump that follows from it
	leading atomic.Pointer[leader]
}

// leader is the node as the loop that gives runs to workers sees it.
type leader struct {
	*consensus.Node
	machines *machines.Set

	mu      sync.Mutex
	ahead   int64 // of the real time
	stopped int64 // the time that it shows; 0: it runs
}

// Now is the time by which workers are found silent or lost.
func (l *leader) Now() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stopped != 0 {
		return l.stopped
	}
	return time.Now().UnixNano() + l.ahead
}

// Now returns the node's time.
func (c *Clock) Now() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) }

// Lead gives runs to workers until ctx ends. The node calls it when it leads.
func (c *Clock) Lead(ctx context.Context, node *consensus.Node, set *machines.Set) error {
	l := &leader{Node: node, machines: set}
	c.leading.Store(l)
	return set.Workflows.Lead(ctx, l)
}

// Ready reports whether the node leads. The methods below need that.
func (c *Clock) Ready() bool {
	l := c.leading.Load()
	return l != nil && l.machines.Workflows.Leads() && l.machines.Router.Leads() && l.Ready() == nil
}

// Workers returns how many sessions of workers the node has.
func (c *Clock) Workers() (int, error) {
	l := c.leading.Load()
	v := l.View()
	defer v.Close()
	stats, err := l.machines.Workflows.Stats(v)
	return stats.Workers, err
}

// KeepRuns makes the leader keep the runs of lost workers for them, until giveUp is called.
// Then the runs that are still without their worker go to others at once.
func (c *Clock) KeepRuns() (giveUp func()) {
	const adoption = 2500 * time.Millisecond // more than the leader waits, less than the silence that it bears
	l := c.leading.Load()
	now := l.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopped = now
	return func() {
		l.mu.Lock()
		l.ahead, l.stopped = now+int64(adoption)-time.Now().UnixNano(), 0
		l.mu.Unlock()
		wake(l.machines.Workflows.StateMachine())
	}
}

// jump sets the clock forward to a time, and has the leader's loops look at it.
func (c *Clock) jump(ctx context.Context, to int64) error {
	c.ahead.Add(max(0, to-c.Now().UnixNano()))
	l := c.leading.Load()
	wake(l.machines.Schedules.StateMachine())
	// This fires one timer. The loop of the timers wakes up by it, and fires the others.
	if err := l.Propose(ctx, ops.Fire, wire.AppendUint(nil, 1, 1)); err != nil {
		return event.AsError(err)
	}
	return nil
}

// wake makes the leader's loop of a state machine look at the time, by an empty batch of notes.
func wake(m core.StateMachine) { m.Observe(0, nil) }
