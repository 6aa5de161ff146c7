package workflowapi

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/workflows/engine"
)

// maxLooks is how often the open steps of a run are looked at that goes on meanwhile.
const maxLooks = 20

func registerCompleteStep(t *rpc.Table) {
	rpc.UnaryAtLeader(t, rpcnames.WorkflowsCompleteProcedure, rpc.Decoded(completeStep), auth.ByCommit.Unaudited(auth.InRunHistory))
}

// completeStep gives a step of a run the result or the error that a person has for it.
func completeStep(ctx context.Context, s *backend.Service, m *edriv1.CompleteStep) (*edriv1.StepCompleted, error) {
	if m.Through != 0 {
		return nil, event.Errorf(event.CodeInvalid, "through: the node sets this field; leave it out")
	}
	if err := s.Config.Node.Paused(); err != nil {
		return nil, err
	}
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	for range maxLooks {
		if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
			return nil, err
		}
		if err := mayRun(ctx, s, m.Id, m.Number, core.Control); err != nil {
			return nil, err
		}
		found, err := s.Config.Workflows.FindStep(ctx, engine.StepToComplete{
			Run: m.Id, Number: m.Number, Name: m.Step, Seq: m.Seq, Result: []byte(m.Result),
		})
		if err != nil {
			return nil, stopError(s, err)
		}
		body, err := proto.Marshal(&edriv1.CompleteStep{
			Id: m.Id, Number: found.Number, Step: m.Step, Seq: found.Seq, Result: m.Result, Error: m.Error, Note: m.Note,
			Through: uint64(found.Through),
		})
		if err != nil {
			return nil, err
		}
		r, err := s.ExecuteOp(ctx, ops.CompleteStep, body)
		if event.CodeOf(err) == event.CodeRevisionConflict {
			continue // the run has gone on: the step may have ended
		}
		return &edriv1.StepCompleted{Number: r.GetRunChanged().GetNumber(), Seq: found.Seq}, err
	}
	return nil, event.Errorf(event.CodeOverloaded, "run %s changes too fast to complete a step; pause it first", m.Id)
}
