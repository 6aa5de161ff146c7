package server

import (
	"context"
	"errors"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nostart"
	"github.com/edri-io/edri/managers"
)

// workerCluster is the cluster as one worker of the configuration sees it. It chooses where the worker's subscription
// begins.
type workerCluster struct {
	*client.Client
	start   managers.Start
	deleted bool // the subscription was deleted, and the worker has not created it again yet
}

// run runs the worker's manager. A deletion of its subscription is an error like any other, because the node keeps
// following its configuration.
func (c *workerCluster) run(ctx context.Context, m *managers.Manager) error {
	err := m.Run(ctx, c)
	if !errors.Is(err, managers.ErrDeleted) {
		return err
	}
	c.deleted = true
	return fmt.Errorf("worker %s: its subscription was deleted, so the node creates it again for new events", m.Name())
}

// Subscribe implements managers.Cluster. It ignores the manager's default for the start.
func (c *workerCluster) Subscribe(ctx context.Context, s event.Subscription, _ managers.Start) error {
	start := c.start
	if c.deleted { // the worker may have handled the stored events
		start = managers.Start{Now: true}
	}
	err := c.Client.Subscribe(nostart.Ask(ctx), s, start)
	if nostart.IsRefusal(err) {
		return event.Errorf(event.CodeInvalid, "stored events may match the new subscription %s; "+
			`in the worker's entry, add "from: first" to handle them, or "from: now" to skip them`, s.Name)
	}
	c.deleted = c.deleted && err != nil
	return err
}
