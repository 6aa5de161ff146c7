package api

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	runwire "github.com/edri-io/edri/workflows/wire"
)

func init() {
	unary(edriv1connect.WorkflowsRetryProcedure, (*service).retryRun, byCommit)
}

// retryRun lets a paused run go on, and starts another one in the place of a failed run.
func (s *service) retryRun(ctx context.Context, f *wire.Frame[edriv1.RetryRun]) (*edriv1.RunChanged, error) {
	m, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return nil, err
	}
	if err := s.mayRun(ctx, m.Id, m.Number, core.Control); err != nil {
		return nil, err
	}
	body, err := s.retryOp(m)
	if err != nil {
		return nil, err
	}
	if body != nil {
		r, err := s.executeOp(ctx, ops.ResetRun, body)
		return &edriv1.RunChanged{Number: r.GetRunStarted().GetNumber()}, err
	}
	r, err := s.executeOp(ctx, ops.RetryRun, f.Bytes)
	return r.GetRunChanged(), err
}

// retryOp returns the encoded reset by which only the failed steps of a run run again; nil: the run
// has not failed.
func (s *service) retryOp(m *edriv1.RetryRun) ([]byte, error) {
	v := s.cfg.Node.View()
	defer v.Close()
	r, err := engine.RunOf(v, m.Id, m.Number)
	switch {
	case err != nil:
		return nil, err
	case r.Status != workflows.Failed && m.Step != "":
		return nil, event.Errorf(event.CodeCheckFailed, "run %s/%d has not failed; to retry a paused run, leave the step out", r.ID, r.Number)
	case r.Status != workflows.Failed:
		return nil, nil
	}
	info, err := engine.RetryInfoOf(v, m.Id, r.Number, m.Step)
	if err != nil {
		return nil, err
	}
	reset := &edriv1.ResetRun{Id: m.Id, Revision: uint64(info.Revision), Reason: m.Note}
	reset = runwire.ResetMessage(reset, info.Number, info.Through, info.Signals, nil)
	reset.Failures = info.Revisions()
	return proto.Marshal(reset)
}
