package connector

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/edri-io/edri/internal/forward"
)

// wanted lists the event types that a link must receive because local subscriptions select them (see
// links.Config.Share). The list is immutable: a change replaces the whole struct.
type wanted struct {
	known   bool
	wants   []want
	changed context.Context // canceled when this value is replaced
	replace context.CancelFunc
	// nextChange is the first subscription change that the list of types may not include. It is not updated after this
	// value is replaced.
	nextChange atomic.Pointer[forward.Change]
}

// demandOf returns the event types that a link must currently receive because local subscriptions select them.
func (c *Connector) demandOf(name string) *wanted {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.demands[name] == nil {
		c.putDemandLocked(name, &wanted{})
	}
	return c.demands[name]
}

// setDemand sets the event types that a link must receive because local subscriptions select them. It is called on the
// leader.
func (c *Connector) setDemand(name string, wants []want) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if old := c.demands[name]; old != nil {
		if old.known && slices.Equal(old.wants, wants) {
			return
		}
		old.replace()
	}
	c.putDemandLocked(name, &wanted{known: true, wants: wants})
}

func (c *Connector) putDemandLocked(name string, d *wanted) {
	// This context only signals a change, so it needs no parent.
	d.changed, d.replace = context.WithCancel(context.Background())
	c.demands[name] = d
}
