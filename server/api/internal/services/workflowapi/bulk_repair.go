package workflowapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// previewBulkRepair tells what a bulk repair would do. It needs the same right as the repair.
func previewBulkRepair(ctx context.Context, s *backend.Service, m *edriv1.StartBulkRepair) (*edriv1.RepairPreview, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	if err := auth.CallerOf(ctx).NeedsOne(core.Right{Verb: core.Control, Object: core.Workflows, Name: m.Workflow}); err != nil {
		return nil, err
	}
	if err := s.Config.Node.Paused(); err != nil { // the leader counts the failures when the cluster resumes
		return nil, err
	}
	accept, err := run.ParseRisks(m.Accept...)
	if err != nil {
		return nil, err
	}
	cutoff := run.BulkCutoff{Stamp: m.Cutoff.GetStamp(), Position: event.Position(m.Cutoff.GetPosition())}
	b := run.BulkRepair{Workflow: m.Workflow, Group: m.Group, Dismiss: m.Dismiss, Accept: accept, Cutoff: cutoff}
	p, err := s.Config.Workflows.PreviewBulkRepair(ctx, s.Config.Node.View, b)
	if err != nil {
		return nil, err
	}
	return &edriv1.RepairPreview{Bulk: bulkPreviewMessage(&p)}, nil
}

func bulkPreviewMessage(p *run.BulkPreview) *edriv1.BulkPreview {
	m := &edriv1.BulkPreview{
		Runs: p.Runs, Cutoff: cutoffMessage(p.Cutoff), Checked: p.Checked, Continuing: p.Continuing, StartingOver: p.StartingOver,
		Refused: p.Refused, Refusal: p.Refusal, Skipped: p.Skipped, Compensated: p.Compensated, Compensations: p.Compensations,
		Pausing: p.Pausing, Unchecked: p.Unchecked,
	}
	for _, pause := range p.Pauses {
		m.Pauses = append(m.Pauses, &edriv1.BulkPause{Example: pauseMessage(pause.Example), Runs: pause.Runs})
	}
	for _, u := range p.Unfinished {
		m.Unfinished = append(m.Unfinished, &edriv1.UnfinishedWork{Kind: u.Kind, Name: u.Name, Count: u.Count})
	}
	for _, step := range p.Steps {
		m.Steps = append(m.Steps, &edriv1.RepeatedStep{Name: step.Name, Runs: step.Runs, NewId: step.NewID})
	}
	for _, risk := range p.Risks {
		m.Risks = append(m.Risks, &edriv1.BulkRisk{Example: riskMessage(risk.Example), Runs: risk.Runs})
	}
	return m
}

func cutoffMessage(c run.BulkCutoff) *edriv1.BulkCutoff {
	if c == (run.BulkCutoff{}) {
		return nil
	}
	return &edriv1.BulkCutoff{Stamp: c.Stamp, Position: uint64(c.Position)}
}

func riskMessage(risk run.Risk) *edriv1.RepairRisk {
	return &edriv1.RepairRisk{Kind: risk.Kind.String(), Run: risk.Run, Why: risk.Why, Fact: risk.Fact}
}

func pauseMessage(p run.RepairPause) *edriv1.RepairPause {
	return &edriv1.RepairPause{Run: p.Run, Workflow: p.Workflow, Why: p.Why, SameWork: p.SameWork, OtherWork: p.OtherWork}
}
