package virtual

import (
	"cmp"
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/server/machines"
)

// fireOne is the body of an operation that fires one timer, if one is due.
var fireOne = wire.AppendUint(nil, 1, 1)

// Clock is the clock of one node. The zero Clock shows the real time until it jumps.
type Clock struct {
	// Values adds values to the context of each request, for the runners of the node's host; nil: none.
	// Set it before the node starts.
	Values func(context.Context) context.Context

	jumping sync.Mutex // held from a look at the node to the jump that follows from it
	leading atomic.Pointer[leader]

	mu      sync.Mutex
	ahead   time.Duration // of the real time
	stopped time.Time     // the real time of the call of Freeze; zero while the clock runs
}

// At returns a clock that begins at a time, for a node whose data was stored at that time.
func At(t time.Time) *Clock { return &Clock{ahead: time.Until(t)} }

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
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return cmp.Or(c.stopped, time.Now()).Add(c.ahead)
}

// Freeze makes the node's time stand still, apart from jumps, until resume is called. Call resume once, before the
// next Freeze.
func (c *Clock) Freeze() (resume func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopped = time.Now()
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.ahead -= time.Since(c.stopped)
		c.stopped = time.Time{}
	}
}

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

// BeginRunsWith gives each later run these replay rules, as if an earlier release had begun it. 0 turns that off.
func (c *Clock) BeginRunsWith(rules uint32) {
	c.leading.Load().machines.Workflows.TestRules.Store(rules)
}

// KeepRuns makes the leader keep the runs of lost workers for them, until giveUp is called.
// Then the runs that are still without their worker go to others at once.
func (c *Clock) KeepRuns() (giveUp func(context.Context)) {
	const adoption = 2500 * time.Millisecond // more than the leader waits, less than the silence that it bears
	l := c.leading.Load()
	now := l.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopped = now
	return func(ctx context.Context) {
		skipped := make(chan struct{})
		skip := func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.ahead, l.stopped = now+int64(adoption)-time.Now().UnixNano(), 0
			close(skipped)
		}
		// A worker that is back gets its runs after a commit, by a note to the loop. The skip follows both.
		l.Enqueue(ops.Fire, fireOne, func(*event.Error) { l.machines.Workflows.StateMachine().Observe(math.MaxUint64, []any{skip}) })
		select {
		case <-skipped:
		case <-ctx.Done():
		}
	}
}

// jump sets the clock forward to a time, and has the leader's loops look at it.
func (c *Clock) jump(ctx context.Context, to int64) error {
	by := time.Duration(max(0, to-c.Now().UnixNano()))
	c.mu.Lock()
	c.ahead += by
	c.mu.Unlock()
	l := c.leading.Load()
	l.machines.Schedules.StateMachine().Observe(0, nil) // an empty batch of notes wakes their loop
	// The loop of the timers wakes up by this commit, and fires the other timers.
	if err := l.Propose(ctx, ops.Fire, fireOne); err != nil {
		return event.AsError(err)
	}
	return nil
}
