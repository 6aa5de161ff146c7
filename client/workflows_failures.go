package client

import (
	"context"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
)

const repairsListFailures nodes.Unary[edriv1.ListFailuresRequest, edriv1.ListFailuresResponse] = rpcnames.RepairsListFailuresProcedure

// Failures summarizes the unresolved failures of runs. A retry, a reset or DismissRun resolves the failure of an ended
// run.
//
// If the run has left no unfinished work, starting it again with ReuseIfFailed also resolves the failure. So does
// passing the error to the parent run, unless the parent has abandoned the run.
type Failures struct {
	Groups []FailureGroup     // the 100 largest groups, largest first
	Counts []run.FailureCount // totals over all groups, including unlisted groups
	// OtherErrors maps a group's ID to up to three more error messages, if the errors of its runs differ.
	OtherErrors map[string][]string
	// Steps maps a group's ID to the steps at which its runs have failed, the most frequent first. After many failures,
	// or a change of the leader, the counts may need several calls to add up to the group's Runs.
	Steps map[string][]run.FailedStep
	// Complete is false while a new leader is still counting the failed runs. The counts are too low then.
	Complete bool
	// Repairs lists the last 20 bulk repairs of each workflow, the newest first. A bulk repair retries or dismisses
	// many failed runs.
	Repairs []run.BulkProgress
	// Forgotten counts the failed runs that retention deleted before anybody resolved them. DismissForgottenFailures
	// lowers the counts.
	Forgotten []run.ForgottenFailures
}

// FailureGroup summarizes the runs of one workflow that have the same failure state and the same cause of failure.
type FailureGroup struct {
	ID       string // the filter `failure_group = "ID"` lists its runs
	Workflow string
	State    run.FailureState
	Runs     uint64
	// Unfinished describes the work that the Example run has left undone. It is empty if that run has not ended.
	Unfinished string
	// Example is the newest run of the group. Its ID is empty if that run has just changed.
	Example     RunID
	Error, Step string    // error and failed step of the Example run
	Time        time.Time // when the example failed; zero means that its step is being retried
}

// Failures counts the unresolved failures of a workflow. An empty name selects all workflows that the client may read.
func (c *Client) Failures(ctx context.Context, workflow string) (Failures, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, repairsListFailures, &edriv1.ListFailuresRequest{Workflow: workflow})
	f := Failures{Complete: m.GetComplete()}
	f.OtherErrors, f.Steps = map[string][]string{}, map[string][]run.FailedStep{}
	for _, g := range m.GetGroups() {
		f.Groups = append(f.Groups, failureGroupOf(g))
		f.OtherErrors[g.Id] = g.OtherErrors
		for _, step := range g.Steps {
			f.Steps[g.Id] = append(f.Steps[g.Id], run.FailedStep{Name: step.Name, Runs: step.Runs, Compensated: step.Compensated})
		}
	}
	for _, n := range m.GetForgotten() {
		f.Forgotten = append(f.Forgotten, run.ForgottenFailures{Workflow: n.Workflow, Runs: n.Runs, Last: timeOf(n.Time)})
	}
	for _, n := range m.GetCounts() {
		f.Counts = append(f.Counts, run.FailureCount{Workflow: n.Workflow, State: run.FailureState(n.State), Runs: n.Runs, Alarmed: n.Alarmed})
	}
	for _, p := range m.GetRepairs() {
		var skipped run.Skipped
		for _, s := range p.Skipped {
			*skipped.Of(risksOf(s.Kind)) = run.SkippedRuns{Runs: s.Runs, ID: s.Id, Number: s.Number}
		}
		f.Repairs = append(f.Repairs, run.BulkProgress{
			BulkRepair: run.BulkRepair{Workflow: p.Workflow, Group: p.Group, Dismiss: p.Dismiss, Accept: risksOf(p.Accept...), Cutoff: cutoffOf(p.Cutoff)},
			Number:     p.Number, State: run.BulkState(p.State), Started: timeOf(p.Started), StartedBy: p.StartedBy, StoppedBy: p.StoppedBy,
			Total: p.Total, Left: p.Left, Refused: p.Refused, RefusedID: p.RefusedId, RefusedNumber: p.RefusedNumber, Skipped: skipped,
		})
	}
	return f, err
}

func failureGroupOf(m *edriv1.FailureGroup) FailureGroup {
	return FailureGroup{
		ID: m.Id, Workflow: m.Workflow, State: run.FailureState(m.State), Runs: m.Runs, Unfinished: describeUnfinished(m.Unfinished),
		Example: RunID{ID: m.ExampleId, Number: m.ExampleNumber}, Error: m.Error, Step: m.Step, Time: timeOf(m.Time),
	}
}

// DismissRun says that a run which has failed, timed out or left unfinished work needs no repair. The run keeps its status, and
// can still be retried. For any other run the error is check_failed.
func (c *Client) DismissRun(ctx context.Context, run RunID, note string) error {
	_, err := c.commitOne(ctx, keyOp(ops.DismissRun, &edriv1.DismissRun{Id: run.ID, Number: run.Number, Note: note}))
	return err
}

// DismissForgottenFailures dismisses failed runs that retention has deleted. It subtracts the given number from the
// workflow's count in Failures.Forgotten. Pass the count that you have seen, so that later failures stay counted. If
// the cluster's count is lower than that, the error is check_failed.
func (c *Client) DismissForgottenFailures(ctx context.Context, workflow string, runs uint64) error {
	_, err := c.commitOne(ctx, keyOp(ops.DismissForgottenFailures, &edriv1.DismissForgottenFailures{Workflow: workflow, Runs: runs}))
	return err
}

func (c *Client) warnOfStarts(results []OpResult) {
	for i := range results {
		if r := &results[i]; r.warning != "" {
			c.urgent.Warn(warnings.DoubtfulStart, "the start of a run has returned a warning", "number", r.Run, "warning", r.warning)
		}
	}
}

func unfinishedOf(messages []*edriv1.UnfinishedWork) (list []run.Unfinished) {
	for _, m := range messages {
		list = append(list, run.Unfinished{Kind: m.Kind, Name: m.Name, Count: m.Count})
	}
	return list
}

func describeUnfinished(messages []*edriv1.UnfinishedWork) string {
	var texts []string
	for _, u := range unfinishedOf(messages) {
		texts = append(texts, u.String())
	}
	return strings.Join(texts, "; ")
}

// PreviewBulkRepair tells what StartBulkRepair would do, and changes nothing. To repair only the previewed runs, give
// the repair the preview's Cutoff.
func (c *Client) PreviewBulkRepair(ctx context.Context, b run.BulkRepair) (run.BulkPreview, error) {
	answer, err := nodes.Invoke(ctx, c.cluster.Ask, repairsPreview, &edriv1.PreviewRepairRequest{Repair: &edriv1.PreviewRepairRequest_Bulk{Bulk: bulkMessage(b, "")}})
	m := answer.GetBulk()
	p := run.BulkPreview{
		Runs: m.GetRuns(), Cutoff: cutoffOf(m.GetCutoff()), Unfinished: unfinishedOf(m.GetUnfinished()),
		Checked: m.GetChecked(), Continuing: m.GetContinuing(), StartingOver: m.GetStartingOver(), Refused: m.GetRefused(), Refusal: m.GetRefusal(),
		Skipped: m.GetSkipped(), Compensated: m.GetCompensated(), Compensations: m.GetCompensations(), Pausing: m.GetPausing(), Unchecked: m.GetUnchecked(),
	}
	for _, pause := range m.GetPauses() {
		p.Pauses = append(p.Pauses, run.BulkPause{Example: pauseOf(pause.Example), Runs: pause.Runs})
	}
	for _, step := range m.GetSteps() {
		p.Steps = append(p.Steps, run.RepeatedStep{Name: step.Name, Runs: step.Runs, NewID: step.NewId})
	}
	for _, risk := range m.GetRisks() {
		p.Risks = append(p.Risks, run.BulkRisk{Example: riskOf(risk.Example), Runs: risk.Runs})
	}
	return p, err
}

// StartBulkRepair makes the cluster retry or dismiss failed runs in the background, with the client's rights. It
// returns the repair's number, under which Failures reports its progress. If the same repair is already running, it
// returns the number of that repair.
func (c *Client) StartBulkRepair(ctx context.Context, b run.BulkRepair, note string) (uint64, error) {
	r, err := c.commitOne(ctx, keyOp(ops.StartBulkRepair, bulkMessage(b, note)))
	return r.bulkRepair, err
}

// StopBulkRepair stops a bulk repair after at most 128 more runs.
func (c *Client) StopBulkRepair(ctx context.Context, workflow string, number uint64) error {
	_, err := c.commitOne(ctx, keyOp(ops.StopBulkRepair, &edriv1.StopBulkRepair{Workflow: workflow, Number: number}))
	return err
}

func bulkMessage(b run.BulkRepair, note string) *edriv1.StartBulkRepair {
	m := &edriv1.StartBulkRepair{Workflow: b.Workflow, Group: b.Group, Dismiss: b.Dismiss, Note: note, Accept: b.Accept.Names()}
	if b.Cutoff != (run.BulkCutoff{}) {
		m.Cutoff = &edriv1.BulkCutoff{Stamp: b.Cutoff.Stamp, Position: uint64(b.Cutoff.Position)}
	}
	return m
}

func cutoffOf(m *edriv1.BulkCutoff) run.BulkCutoff {
	return run.BulkCutoff{Stamp: m.GetStamp(), Position: event.Position(m.GetPosition())}
}
