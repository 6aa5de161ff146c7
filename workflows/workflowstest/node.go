package workflowstest

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/timers"
	"github.com/edri-io/edri/workflows/engine"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

// node is the cluster as the leader's loops see a node. They run while Cluster.mu is held.
type node struct {
	cluster *Cluster

	mu     sync.Mutex
	queued []proposal
}

var (
	_ engine.Node    = (*node)(nil)
	_ timers.Cluster = (*node)(nil)
)

// proposal is an operation that a loop has enqueued.
type proposal struct {
	commit []byte
	done   func(*event.Error)
}

// Now is the time of the bubble, if the test is in one.
func (n *node) Now() int64 { return time.Now().UnixNano() }

func (n *node) View() *core.View { return n.cluster.state.View() }

// Enqueue leaves the operation to settleLocked: the caller may hold locks that its outcome needs.
func (n *node) Enqueue(op uint32, body []byte, done func(*event.Error)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.queued = append(n.queued, proposal{core.InternalCommit(op, body, 0), done})
}

func (n *node) take() []proposal {
	n.mu.Lock()
	defer n.mu.Unlock()
	list := n.queued
	n.queued = nil
	return list
}

// Propose executes an operation at once.
func (n *node) Propose(_ context.Context, op uint32, body []byte) error {
	if err := failureOf(n.cluster.applyLocked(core.InternalCommit(op, body, 0))); err != nil {
		return err
	}
	return nil
}

// WhenApplied calls do at once: what was acknowledged is applied.
func (n *node) WhenApplied(do func()) { do() }

// Applied is for loops that run by themselves.
func (n *node) Applied() <-chan struct{} { return nil }

// Alarm is for people.
func (n *node) Alarm(string, string) {}

// ClearAlarms is for people.
func (n *node) ClearAlarms(string, []string) {}

// applyLocked executes a sealed commit as an entry of its own, and returns its result.
func (c *Cluster) applyLocked(commit []byte) []byte {
	now := c.node.Now()
	header := core.EntryHeader{Feature: core.FeatureLevel, Epoch: c.epoch, Now: now, Stamp: now}
	entry := core.EncodeEntry(header, [][]byte{commit})
	if c.entries != nil {
		c.entries = append(c.entries, hooks.Entry{Epoch: c.epoch, Data: entry})
	}
	return c.applyEntryLocked(entry)
}

func (c *Cluster) applyEntryLocked(entry []byte) []byte {
	c.index++
	outcomes, err := c.state.Apply(c.index, 1, entry)
	if err != nil {
		panic(err) // here a real node ends
	}
	c.state.Publish()
	c.state.Notify()
	return outcomes[0].Result
}

// settleLocked does all that is due, and lets the alarm come when there is more. Everybody calls it
// who has changed something.
func (c *Cluster) settleLocked() {
	for {
		next, err := c.stepLocked()
		if err != nil {
			panic(err) // the state is in memory and whole
		}
		wait := next - c.node.Now()
		if wait <= 0 {
			continue
		}
		switch {
		case next == math.MaxInt64 && c.alarm != nil:
			c.alarm.Stop()
		case next == math.MaxInt64:
		case c.alarm == nil:
			c.alarm = time.AfterFunc(time.Duration(wait), c.settle)
		default:
			c.alarm.Reset(time.Duration(wait))
		}
		return
	}
}

func (c *Cluster) settle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.settleLocked()
}

// stepLocked lets each loop make a step, executes what they have enqueued, and returns when there
// is more to do.
func (c *Cluster) stepLocked() (next int64, err error) {
	if next, err = c.timers.Step(context.Background()); err != nil {
		return 0, err
	}
	due, err := c.leader.Step()
	if err != nil {
		return 0, err
	}
	next = min(next, due)
	more, err := c.leader.LookBack()
	if more {
		next = 0
	}
	for _, p := range c.node.take() {
		p.done(failureOf(c.applyLocked(p.commit)))
		next = 0
	}
	c.handleLocked()
	return next, err
}
