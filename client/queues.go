package client

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

const (
	queuesGet  nodes.Unary[edriv1.GetQueueRequest, edriv1.Queue]                = rpcnames.QueuesGetProcedure
	queuesList nodes.Unary[edriv1.ListQueuesRequest, edriv1.ListQueuesResponse] = rpcnames.QueuesListProcedure
)

// SetQueue creates a queue, or changes its limits. A value of 0 leaves a limit unchanged, and workflows.NoLimit
// removes it. Runs and steps that the queue has already admitted continue, even if they exceed a lowered limit.
func (c *Client) SetQueue(ctx context.Context, name string, limits run.Limits) error {
	_, err := c.commitOne(ctx, keyOp(ops.SetQueue, &edriv1.SetQueue{Name: name, Limits: runwire.LimitsMessage(limits)}))
	return err
}

// SetQueueKey is like SetQueue, but sets the limits for one key within the queue, such as one tenant.
func (c *Client) SetQueueKey(ctx context.Context, name, key string, limits run.KeyLimits) error {
	_, err := c.commitOne(ctx, keyOp(ops.SetQueue, &edriv1.SetQueue{Name: name, Key: key, KeyLimits: runwire.KeyLimitsMessage(limits)}))
	return err
}

// DeclareQueue applies the limits that the code gives a queue, except for the limits that SetQueue has set. A worker
// calls it when it starts.
func (c *Client) DeclareQueue(ctx context.Context, q *run.Queue) error {
	_, err := c.commitOne(ctx, keyOp(ops.DeclareQueue, &edriv1.DeclaredQueue{Name: q.Name(), Limits: runwire.LimitsMessage(q.Limits())}))
	return err
}

// ResetQueue hands the limits that SetQueue has set back to the code. They stay in force until the next DeclareQueue.
func (c *Client) ResetQueue(ctx context.Context, name string) error {
	_, err := c.commitOne(ctx, keyOp(ops.ResetQueue, &edriv1.ResetQueue{Name: name}))
	return err
}

// PauseQueue stops a queue from admitting runs and steps. Work that is already admitted continues, and new work
// waits.
func (c *Client) PauseQueue(ctx context.Context, name string) error {
	_, err := c.commitOne(ctx, keyOp(ops.PauseQueue, &edriv1.PauseQueue{Name: name, Paused: true}))
	return err
}

// ResumeQueue lets a paused queue admit runs and steps again.
func (c *Client) ResumeQueue(ctx context.Context, name string) error {
	_, err := c.commitOne(ctx, keyOp(ops.PauseQueue, &edriv1.PauseQueue{Name: name}))
	return err
}

// DeleteQueue deletes a queue. The error is check_failed while runs or steps wait in the queue, or are admitted and
// unfinished. Code that names the queue creates it again, with the code's limits.
func (c *Client) DeleteQueue(ctx context.Context, name string) error {
	_, err := c.commitOne(ctx, keyOp(ops.DeleteQueue, &edriv1.DeleteQueue{Name: name}))
	return err
}

// Queue returns the status of a queue, with details for the given key. If key is empty, the status lists up to 20
// keys with the most waiting work.
func (c *Client) Queue(ctx context.Context, name, key string) (q run.QueueStatus, err error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, queuesGet, &edriv1.GetQueueRequest{Name: name, Key: key})
	if err != nil {
		return run.QueueStatus{}, err
	}
	return runwire.QueueOf(m), nil
}

// Queues returns all queues in the order of their names, without their keys.
func (c *Client) Queues(ctx context.Context) (list []run.QueueStatus, err error) {
	response, err := nodes.Invoke(ctx, c.cluster.Ask, queuesList, new(edriv1.ListQueuesRequest))
	for _, m := range response.GetQueues() {
		list = append(list, runwire.QueueOf(m))
	}
	return list, err
}
