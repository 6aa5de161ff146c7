package client

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
)

// PreviewBulkRepair tells what StartBulkRepair would do, and changes nothing. To repair only the previewed runs, give
// the repair the preview's Cutoff. If the leader is too old for this call, the error wraps errors.ErrUnsupported.
func (c *Client) PreviewBulkRepair(ctx context.Context, b workflows.BulkRepair) (workflows.BulkPreview, error) {
	answer, err := c.askPreview(ctx, &edriv1.PreviewRepairRequest{Repair: &edriv1.PreviewRepairRequest_Bulk{Bulk: bulkMessage(b, "")}})
	m := answer.GetBulk()
	p := workflows.BulkPreview{
		Runs: m.GetRuns(), Cutoff: cutoffOf(m.GetCutoff()), Unfinished: unfinishedOf(m.GetUnfinished()),
		Checked: m.GetChecked(), Continuing: m.GetContinuing(), StartingOver: m.GetStartingOver(), Refused: m.GetRefused(), Refusal: m.GetRefusal(),
		Skipped: m.GetSkipped(), Compensated: m.GetCompensated(), Compensations: m.GetCompensations(),
	}
	for _, step := range m.GetSteps() {
		p.Steps = append(p.Steps, workflows.RepeatedStep{Name: step.Name, Runs: step.Runs, NewID: step.NewId})
	}
	for _, risk := range m.GetRisks() {
		p.Risks = append(p.Risks, workflows.BulkRisk{Example: riskOf(risk.Example), Runs: risk.Runs})
	}
	return p, unsupportedIfUnknown(err)
}

// StartBulkRepair makes the cluster retry or dismiss failed runs in the background, with the client's rights. It
// returns the repair's number, under which Failures reports its progress. If the same repair is already running, it
// returns the number of that repair. A repair with a Cutoff is refused until all nodes are upgraded.
func (c *Client) StartBulkRepair(ctx context.Context, b workflows.BulkRepair, note string) (uint64, error) {
	r, err := c.commitOne(ctx, keyOp(ops.StartBulkRepair, bulkMessage(b, note)))
	return r.bulkRepair, unsupportedIfUnknown(err)
}

// StopBulkRepair stops a bulk repair after at most 128 more runs.
func (c *Client) StopBulkRepair(ctx context.Context, workflow string, number uint64) error {
	_, err := c.commitOne(ctx, keyOp(ops.StopBulkRepair, &edriv1.StopBulkRepair{Workflow: workflow, Number: number}))
	return err
}

// unsupportedIfUnknown explains the error with which an older node refuses a field that it does not know.
func unsupportedIfUnknown(err error) error {
	if event.CodeOf(err) == event.CodeInvalid && strings.Contains(err.Error(), "unknown field") {
		return fmt.Errorf("%w: this needs all nodes to be upgraded", errors.ErrUnsupported)
	}
	return err
}

func bulkMessage(b workflows.BulkRepair, note string) *edriv1.StartBulkRepair {
	m := &edriv1.StartBulkRepair{Workflow: b.Workflow, Group: b.Group, Dismiss: b.Dismiss, Note: note, Accept: b.Accept.Names()}
	if b.Cutoff != (workflows.BulkCutoff{}) {
		m.Cutoff = &edriv1.BulkCutoff{Stamp: b.Cutoff.Stamp, Position: uint64(b.Cutoff.Position)}
	}
	return m
}

func cutoffOf(m *edriv1.BulkCutoff) workflows.BulkCutoff {
	return workflows.BulkCutoff{Stamp: m.GetStamp(), Position: event.Position(m.GetPosition())}
}
