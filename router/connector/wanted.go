package connector

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/edri-io/edri/internal/forward"
)

// wanted is the demand for the types that one link shares. Its wants never change; another takes its place.
type wanted struct {
	known   bool
	wants   []want
	changed context.Context // ends when it is replaced
	replace context.CancelFunc
	// untaken is the first change of a subscription that the wants may lack. It stays when they are replaced.
	untaken atomic.Pointer[forward.Change]
}

// demandOf returns the present demand of a link.
func (c *Connector) demandOf(name string) *wanted {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.demands[name] == nil {
		c.putDemandLocked(name, &wanted{})
	}
	return c.demands[name]
}

// setDemand says, on the leader, which of its shared types a link receives.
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
	d.changed, d.replace = context.WithCancel(context.Background()) // a signal, and nobody's lifetime
	c.demands[name] = d
}
