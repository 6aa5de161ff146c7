package consumer

import (
	"context"
	"sync"
	"time"
)

// lazyContext is a child context that ends when it is canceled, or with errTimeout at its deadline. A child from
// package context costs a timer, a channel and an entry in its parent. Many handlers never wait for anything, so
// lazyContext makes that child only when somebody needs it.
type lazyContext struct {
	parent   context.Context
	deadline time.Time // zero means none

	mu       sync.Mutex
	child    context.Context // nil until it is first needed
	stop     context.CancelCauseFunc
	finished bool // cancel was called
}

var _ context.Context = (*lazyContext)(nil)

// Deadline implements context.Context.
func (c *lazyContext) Deadline() (time.Time, bool) {
	if outer, ok := c.parent.Deadline(); c.deadline.IsZero() || ok && outer.Before(c.deadline) {
		return outer, ok
	}
	return c.deadline, true
}

// Done implements context.Context.
func (c *lazyContext) Done() <-chan struct{} { return c.ensureChild().Done() }

// Value implements context.Context. It needs the child, because package context calls Value to find the cancellation
// cause and the cancelable context.
func (c *lazyContext) Value(key any) any { return c.ensureChild().Value(key) }

// Err implements context.Context.
func (c *lazyContext) Err() error {
	c.mu.Lock()
	untouched := c.child == nil && !c.finished
	c.mu.Unlock()
	if untouched && c.parent.Err() == nil && (c.deadline.IsZero() || time.Now().Before(c.deadline)) {
		return nil
	}
	return c.ensureChild().Err()
}

// cancel ends the context. Only a context without a deadline reports the cause.
func (c *lazyContext) cancel(cause error) {
	if cause != nil {
		c.ensureChild()
	}
	c.mu.Lock()
	stop := c.stop
	c.finished = true
	c.mu.Unlock()
	if stop != nil {
		stop(cause)
	}
}

// ensureChild returns the child context, and creates it on first use.
func (c *lazyContext) ensureChild() context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.child != nil:
	case c.finished || c.deadline.IsZero():
		c.child, c.stop = context.WithCancelCause(c.parent)
		if c.finished {
			c.stop(nil)
		}
	default:
		child, stop := context.WithDeadlineCause(c.parent, c.deadline, errTimeout)
		c.child, c.stop = child, func(error) { stop() }
	}
	return c.child
}
