package server

import (
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// leadBulkRepairs works on bulk repairs until ctx ends.
func (s *Server) leadBulkRepairs(ctx context.Context, n *consensus.Node) error {
	select {
	case <-s.connected:
	case <-ctx.Done():
		return nil
	}
	s.machines.Workflows.RepairInBulk(ctx, n, func(principal string) (engine.Repairer, error) {
		c, err := s.clientAs(principal)
		return repairer{c}, err
	})
	return nil
}

// repairer changes runs through the API, so a bulk repair meets the same checks as a person's own call.
type repairer struct{ *client.Client }

// Repair implements engine.Repairer.
func (r repairer) Repair(ctx context.Context, u engine.Unresolved, dismiss bool, note string) error {
	run := client.RunID{ID: u.ID, Number: u.Number}
	switch {
	case dismiss:
		return r.DismissRun(ctx, run, note)
	case u.State == workflows.FailureRetrying:
		return r.RetryStep(ctx, run, 0)
	}
	return r.RetryStrictly(ctx, u, 0, note)
}

var _ engine.StrictRepairer = repairer{}

// RetryStrictly implements engine.StrictRepairer.
func (r repairer) RetryStrictly(ctx context.Context, u engine.Unresolved, accept workflows.Risks, note string) error {
	_, err := r.RetryFailedRunWith(ctx, client.RunID{ID: u.ID, Number: u.Number}, client.RunRetry{Note: note, Accept: accept})
	return err
}
