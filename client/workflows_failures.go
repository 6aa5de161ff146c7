package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
)

const repairsListFailures unary[edriv1.ListFailuresRequest, edriv1.ListFailuresResponse] = edriv1connect.RepairsListFailuresProcedure

// Failures summarizes the unresolved failures of runs. A retry, a reset or DismissRun resolves the failure of an ended
// run.
//
// If the run has left no unfinished work, starting it again with ReuseIfFailed also resolves the failure. So does
// passing the error to the parent run, unless the parent has abandoned the run.
type Failures struct {
	Groups []FailureGroup           // the 100 largest groups, largest first
	Counts []workflows.FailureCount // totals over all groups, including unlisted groups
	// OtherErrors maps a group's ID to up to three more error messages, if the errors of its runs differ.
	OtherErrors map[string][]string
	// Steps maps a group's ID to the steps at which its runs have failed, the most frequent first. After many failures,
	// or a change of the leader, the counts may need several calls to add up to the group's Runs.
	Steps map[string][]workflows.FailedStep
	// Complete is false while a new leader is still counting the failed runs. The counts are too low then.
	Complete bool
	// Repairs lists the last 20 bulk repairs of each workflow, the newest first. A bulk repair retries or dismisses
	// many failed runs.
	Repairs []workflows.BulkProgress
	// RepairsInBulk is true if the cluster's feature level allows StartBulkRepair and DismissRun.
	RepairsInBulk bool
	// Forgotten counts the failed runs that retention deleted before anybody resolved them. DismissForgottenFailures
	// lowers the counts.
	Forgotten []workflows.ForgottenFailures
}

// FailureGroup summarizes the runs of one workflow that have the same failure state and the same cause of failure.
type FailureGroup struct {
	ID       string // the filter `failure_group = "ID"` lists its runs
	Workflow string
	State    workflows.FailureState
	Runs     uint64
	// Unfinished describes the work that the Example run has left undone. It is empty if that run has not ended.
	Unfinished string
	// Example is the newest run of the group. Its ID is empty if that run has just changed.
	Example     RunID
	Error, Step string    // error and failed step of the Example run
	Time        time.Time // when the example failed; zero means that its step is being retried
}

// Failures counts the unresolved failures of a workflow. An empty name selects all workflows that the client may read.
// If the node is too old for this call, the error wraps errors.ErrUnsupported.
func (c *Client) Failures(ctx context.Context, workflow string) (Failures, error) {
	var m *edriv1.ListFailuresResponse
	err := c.ask(ctx, func(ctx context.Context, n *server) (err error) {
		m, err = repairsListFailures.call(ctx, n, &edriv1.ListFailuresRequest{Workflow: workflow})
		if connect.CodeOf(err) == connect.CodeUnimplemented {
			return nil
		}
		return err
	})
	if err == nil && m == nil {
		err = fmt.Errorf("%w: this needs all nodes to be upgraded", errors.ErrUnsupported)
	}
	f := Failures{Complete: m.GetComplete(), RepairsInBulk: m.GetRepairsInBulk()}
	f.OtherErrors, f.Steps = map[string][]string{}, map[string][]workflows.FailedStep{}
	for _, g := range m.GetGroups() {
		f.Groups = append(f.Groups, failureGroupOf(g))
		f.OtherErrors[g.Id] = g.OtherErrors
		for _, step := range g.Steps {
			f.Steps[g.Id] = append(f.Steps[g.Id], workflows.FailedStep{Name: step.Name, Runs: step.Runs, Compensated: step.Compensated})
		}
	}
	for _, n := range m.GetForgotten() {
		f.Forgotten = append(f.Forgotten, workflows.ForgottenFailures{Workflow: n.Workflow, Runs: n.Runs, Last: timeOf(n.Time)})
	}
	for _, n := range m.GetCounts() {
		f.Counts = append(f.Counts, workflows.FailureCount{Workflow: n.Workflow, State: workflows.FailureState(n.State), Runs: n.Runs, Alarmed: n.Alarmed})
	}
	for _, p := range m.GetRepairs() {
		var skipped workflows.Skipped
		for _, s := range p.Skipped {
			*skipped.Of(risksOf(s.Kind)) = workflows.SkippedRuns{Runs: s.Runs, ID: s.Id, Number: s.Number}
		}
		f.Repairs = append(f.Repairs, workflows.BulkProgress{
			BulkRepair: workflows.BulkRepair{Workflow: p.Workflow, Group: p.Group, Dismiss: p.Dismiss, Accept: risksOf(p.Accept...), Cutoff: cutoffOf(p.Cutoff)},
			Number:     p.Number, State: workflows.BulkState(p.State), Started: timeOf(p.Started), StartedBy: p.StartedBy, StoppedBy: p.StoppedBy,
			Total: p.Total, Left: p.Left, Refused: p.Refused, RefusedID: p.RefusedId, RefusedNumber: p.RefusedNumber, Skipped: skipped,
		})
	}
	return f, err
}

func failureGroupOf(m *edriv1.FailureGroup) FailureGroup {
	g := FailureGroup{
		ID: m.Id, Workflow: m.Workflow, State: workflows.FailureState(m.State), Runs: m.Runs,
		Example: RunID{ID: m.ExampleId, Number: m.ExampleNumber}, Error: m.Error, Step: m.Step, Time: timeOf(m.Time),
	}
	if g.State.Ended() { // An older node also reports the work that an open run would leave if it were terminated.
		g.Unfinished = describeUnfinished(m.Unfinished)
	}
	return g
}

// DismissRun says that a run which has failed, timed out or left unfinished work needs no repair. The run keeps its status, and
// can still be retried. For any other run the error is check_failed.
func (c *Client) DismissRun(ctx context.Context, run RunID, note string) error {
	_, err := c.commitOne(ctx, keyOp(ops.DismissRun, &edriv1.DismissRun{Id: run.ID, Number: run.Number, Note: note}))
	return err
}
