package workflowapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/workflows/engine"
)

func registerFailures(t *rpc.Table) {
	rpc.UnaryAtLeader(t, rpcnames.RepairsListFailuresProcedure, rpc.Decoded(listFailures), auth.Filtered.Unaudited(auth.OnlyReads))
}

func listFailures(ctx context.Context, s *backend.Service, m *edriv1.ListFailuresRequest) (*edriv1.ListFailuresResponse, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	if s.Config.Node.Paused() != nil {
		return &edriv1.ListFailuresResponse{}, nil // not complete: the leader counts when the cluster resumes
	}
	list, err := s.Config.Workflows.ListFailures(ctx, s.Config.Node.View, func(workflow string) bool {
		return (m.Workflow == "" || m.Workflow == workflow) && auth.CallerOf(ctx).May(core.Read, core.Workflows, workflow)
	})
	if err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	response := &edriv1.ListFailuresResponse{Complete: list.Complete, RepairsInBulk: true}
	for _, g := range list.Groups {
		group, err := groupMessage(v, g)
		if err != nil {
			return nil, err
		}
		group.OtherErrors = list.OtherErrors[g.ID]
		for _, step := range list.Steps[g.ID] {
			group.Steps = append(group.Steps, &edriv1.FailedStep{Name: step.Name, Runs: step.Runs, Compensated: step.Compensated})
		}
		response.Groups = append(response.Groups, group)
	}
	for _, f := range list.Forgotten {
		response.Forgotten = append(response.Forgotten, &edriv1.ForgottenFailures{Workflow: f.Workflow, Runs: f.Runs, Time: f.Last.UnixNano()})
	}
	for _, n := range list.Counts {
		response.Counts = append(response.Counts, &edriv1.FailureCount{Workflow: n.Workflow, State: string(n.State), Runs: n.Runs, Alarmed: n.Alarmed})
	}
	for _, p := range list.Repairs {
		response.Repairs = append(response.Repairs, &edriv1.BulkRepair{
			Number: p.Number, Workflow: p.Workflow, Group: p.Group, Dismiss: p.Dismiss, State: string(p.State),
			Started: p.Started.UnixNano(), StartedBy: p.StartedBy, StoppedBy: p.StoppedBy,
			Total: p.Total, Left: p.Left, Refused: p.Refused, RefusedId: p.RefusedID, RefusedNumber: p.RefusedNumber,
			Accept: p.Accept.Names(), Skipped: skippedMessages(&p.Skipped), Cutoff: cutoffMessage(p.Cutoff),
		})
	}
	return response, nil
}

func groupMessage(v *core.View, g engine.FailureGroup) (*edriv1.FailureGroup, error) {
	u := g.Example
	m := &edriv1.FailureGroup{
		Id: g.ID, Workflow: u.Workflow, State: string(u.State), Runs: uint64(g.Runs),
		ExampleId: u.ID, ExampleNumber: u.Number, Error: u.Error, Step: u.Step, Time: u.Time,
	}
	if !u.State.Ended() {
		return m, nil // An open run has left nothing undone. It may still complete, or run its compensations.
	}
	d, err := engine.DetailsOf(v, u.Number, false)
	m.Unfinished = unfinishedMessages(&d)
	return m, err
}

func unfinishedMessages(d *engine.Details) (list []*edriv1.UnfinishedWork) {
	for _, u := range d.Unfinished {
		list = append(list, &edriv1.UnfinishedWork{Kind: u.Kind, Name: u.Name, Count: u.Count})
	}
	return list
}

func skippedMessages(s *run.Skipped) (list []*edriv1.SkippedRuns) {
	for kind := range s.Risks().Kinds() {
		runs := s.Of(kind)
		list = append(list, &edriv1.SkippedRuns{Kind: kind.String(), Runs: runs.Runs, Id: runs.ID, Number: runs.Number})
	}
	return list
}

// FailingMessage converts a failing step for an answer.
func FailingMessage(f engine.FailingStep) *edriv1.FailingStep {
	return &edriv1.FailingStep{Seq: f.Seq, Name: f.Name, Attempts: uint32(f.Attempts), Error: f.Error}
}
