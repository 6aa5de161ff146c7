package workflowstest

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// SetQueue creates a queue or changes its limits, like the method of package client.
func (c *Cluster) SetQueue(ctx context.Context, name string, limits workflows.Limits) error {
	_, err := c.execute(ctx, ops.SetQueue, &edriv1.SetQueue{Name: name, Limits: runwire.LimitsMessage(limits)})
	return err
}

// DeclareQueue applies the limits that the code gives a queue, like the method of package client.
func (c *Cluster) DeclareQueue(ctx context.Context, q *workflows.Queue) error {
	_, err := c.execute(ctx, ops.DeclareQueue, &edriv1.DeclaredQueue{Name: q.Name(), Limits: runwire.LimitsMessage(q.Limits())})
	return err
}

// Queue returns a queue's status, including the status of the given key. If the key is empty, it includes the
// busiest keys.
func (c *Cluster) Queue(_ context.Context, name, key string) (workflows.QueueStatus, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.state.View()
	defer v.Close()
	return engine.QueueOf(v, name, key)
}
