package clienttest

import (
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// Runs returns the workflowstest harness for the cluster that c reaches.
func Runs(c *client.Client) workflowstest.Harness {
	managers := Harness(c)
	return workflowstest.Harness{
		Cluster: c,
		Cancel: func(ctx context.Context, id, reason string) error {
			return c.CancelRun(ctx, workflows.RunID{ID: id}, reason)
		},
		Terminate: func(ctx context.Context, id, reason string) error {
			return c.TerminateRun(ctx, workflows.RunID{ID: id}, reason)
		},
		Retry: func(ctx context.Context, id string) error {
			if r, err := c.Run(ctx, workflows.RunID{ID: id}, client.Linearizable); err != nil || r.Status != workflows.Failed {
				return c.RetryRun(ctx, workflows.RunID{ID: id}, "")
			}
			_, err := c.RetryFailedRun(ctx, workflows.RunID{ID: id}, "", "")
			return err
		},
		Reset: func(ctx context.Context, id string, to event.Revision) error {
			_, err := c.ResetRun(ctx, workflows.RunID{ID: id}, client.Reset{Revision: to})
			return err
		},
		Complete: func(ctx context.Context, id, step, result string) error {
			_, err := c.CompleteStep(ctx, workflows.RunID{ID: id}, client.Completion{Step: step, Result: []byte(result)})
			return err
		},
		Append: func(ctx context.Context, stream string, e event.Event) error {
			_, err := managers.Append(ctx, stream, e)
			return err
		},
		Read: managers.Read,
		CreateBucket: func(ctx context.Context, name string) error {
			_, err := c.CreateBucket(ctx, name, client.BucketConfig{})
			return err
		},
	}
}
