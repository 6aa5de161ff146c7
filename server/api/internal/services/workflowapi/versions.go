package workflowapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/workflows/engine"
)

const typeRunsMoved = "edri.control.moved"

func registerVersions(t *rpc.Table) {
	rpc.Unary(t, rpcnames.WorkflowsSetVersionProcedure, setVersion, auth.ByCommit.Audited("edri.control.set"))
	rpc.Unary(t, rpcnames.WorkflowsAnswerProcedure, rpc.OneOp[edriv1.AnswerChanges](ops.AnswerChanges, (*edriv1.OpResult).GetWorkflowDefined), auth.ByCommit.Audited("edri.control.set"))
	rpc.UnaryAtLeader(t, rpcnames.WorkflowsListVersionsProcedure, listVersions, auth.Filtered.Unaudited(auth.OnlyReads))
	rpc.UnaryAtLeader(t, rpcnames.WorkflowsMoveRunsProcedure, rpc.Decoded(moveRuns),
		auth.On(core.Control, core.Workflows, (*edriv1.MoveRunsRequest).GetWorkflow).Audited(typeRunsMoved))
}

func listVersions(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.ListVersionsRequest]) (*edriv1.ListVersionsResponse, error) {
	m, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	if err := s.Config.Node.Paused(); err != nil {
		return nil, err
	}
	if m.Workflow != "" && !auth.CallerOf(ctx).May(core.Read, core.Workflows, m.Workflow) {
		return &edriv1.ListVersionsResponse{}, nil // not_found would tell which names exist
	}
	v := s.Config.Node.View()
	defer v.Close()
	var list []engine.Versions
	var more bool
	if m.WorkersOnly {
		list, err = s.Config.Workflows.WorkersOf(v, m.Workflow)
	} else {
		list, more, err = s.Config.Workflows.VersionsOf(v, m.Workflow)
	}
	if err != nil {
		return nil, err
	}
	response := &edriv1.ListVersionsResponse{More: more}
	hides := auth.CallerOf(ctx).Hides(core.Read, core.Workflows)
	for _, w := range list {
		if hides != nil && hides(w.Workflow) {
			continue
		}
		of := &edriv1.WorkflowVersions{Name: w.Workflow, NewRuns: w.NewRuns, Set: w.Set}
		for _, version := range w.Versions {
			of.Versions = append(of.Versions, &edriv1.VersionUse{
				Version: version.Version, Workers: uint32(version.Workers), Running: version.Running,
				Waiting: uint64(version.Waiting), Unbegun: uint64(version.Unbegun),
			})
		}
		for _, a := range w.Answers {
			of.Answers = append(of.Answers, &edriv1.KeptAnswer{Answer: runwire.AnswerMessage(a), Until: a.Until.UnixNano()})
		}
		response.Workflows = append(response.Workflows, of)
	}
	if m.ListWorkers {
		response.Workers, err = listWorkers(s, response.Workflows)
	}
	return response, err
}

// listWorkers returns the workers of some workflows.
func listWorkers(s *backend.Service, of []*edriv1.WorkflowVersions) (list []*edriv1.ConnectedWorker, _ error) {
	listed := map[string]bool{}
	for _, w := range of {
		listed[w.Name] = true
	}
	workers, err := s.Config.Workflows.ConnectedWorkers(func(workflow string) bool { return !listed[workflow] })
	for _, w := range workers {
		m := &edriv1.ConnectedWorker{Name: w.Name, Joined: w.Joined, Runs: uint64(w.Runs), Slots: uint32(w.Slots), Sdk: w.SDK}
		for _, served := range w.Workflows {
			m.Workflows = append(m.Workflows, &edriv1.WorkflowVersion{Type: served.Type, Version: served.Version})
		}
		list = append(list, m)
	}
	return list, err
}

func setVersion(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.SetWorkflowVersion]) (*edriv1.WorkflowDefined, error) {
	r, err := backend.ExecuteFrame(ctx, s, ops.SetWorkflowVersion, f)
	return r.GetWorkflowDefined(), err
}

func moveRuns(ctx context.Context, s *backend.Service, m *edriv1.MoveRunsRequest) (*edriv1.MoveRunsResponse, error) {
	if err := s.Config.Node.Paused(); err != nil {
		return nil, err
	}
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	moved, err := s.Config.Workflows.MoveRuns(ctx, m.Workflow, m.From, m.To)
	if moved > 0 {
		var details jsonwrite.Object
		s.Audit(ctx, typeRunsMoved, details.String("workflow", m.Workflow))
	}
	if err != nil {
		return nil, stopError(s, err)
	}
	return &edriv1.MoveRunsResponse{Moved: uint64(moved)}, nil
}
