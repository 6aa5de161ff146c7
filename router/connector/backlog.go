package connector

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/links"
)

// Backlog counts the events after a position that the named link has yet to send to the other cluster. It checks no
// permissions.
func (c *Connector) Backlog(ctx context.Context, name string, after event.Position) (core.Loss, error) {
	if err := c.fresh(ctx); err != nil {
		return core.Loss{}, err
	}
	v := c.cfg.Node.View()
	defer v.Close()
	l, err := links.Get(v, name)
	if err != nil {
		return core.Loss{}, err
	}
	return l.Backlog(v, min(after, v.Mark.Last))
}
