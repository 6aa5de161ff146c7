package workflowstest

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

// node adapts the Cluster to the interfaces that the leader's loops need. The loops run while Cluster.mu is held.
type node struct {
	cluster *Cluster

	mu     sync.Mutex
	queued []proposal
}

var (
	_ engine.Node    = (*node)(nil)
	_ timers.Cluster = (*node)(nil)
)

// proposal is an operation that one of the leader's background loops has queued for execution.
type proposal struct {
	commit []byte
	done   func(*event.Error)
}

// Now returns the current time, which is virtual inside testing/synctest.
func (n *node) Now() int64 { return time.Now().UnixNano() }

func (n *node) View() *core.View { return n.cluster.state.View() }

// Enqueue queues an operation for settleLocked. It cannot execute the operation at once, because the caller
// may hold locks that the done callback needs.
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

// WhenApplied calls the callback at once, because this cluster applies each commit before it acknowledges it.
func (n *node) WhenApplied(do func()) { do() }

// Applied returns nil. Only loops with their own goroutines need this channel.
func (n *node) Applied() <-chan struct{} { return nil }

// Alarm does nothing, because this cluster shows no alarms.
func (n *node) Alarm(string, string) {}

// ClearAlarms does nothing, because this cluster shows no alarms.
func (n *node) ClearAlarms(string, []string) {}

// applyLocked executes a commit that is ready for the log (see core.SealCommit) as a log entry of its own,
// and returns its result.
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
		panic(err) // a real node would exit here
	}
	c.state.Publish()
	c.state.Notify()
	return outcomes[0].Result
}

// settleLocked does all work that is due, and sets c.alarm for the next work. Call it after every change.
func (c *Cluster) settleLocked() {
	for {
		next, err := c.stepLocked()
		if err != nil {
			panic(err) // the in-memory state cannot fail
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

// stepLocked runs each of the leader's loops once, and executes the operations that they have enqueued. It
// returns the time at which more work is due.
func (c *Cluster) stepLocked() (next int64, err error) {
	if next, err = c.timers.Step(context.Background()); err != nil {
		return 0, err
	}
	due, err := c.leader.Step()
	if err != nil {
		return 0, err
	}
	next = min(next, due)
	more := false
	if !c.stalled.Load() {
		more, err = c.leader.LookBack()
	}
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
