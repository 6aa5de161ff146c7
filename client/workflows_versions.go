package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

const (
	workflowsListVersions nodes.Unary[edriv1.ListVersionsRequest, edriv1.ListVersionsResponse] = rpcnames.WorkflowsListVersionsProcedure
	workflowsSetVersion   nodes.Unary[edriv1.SetWorkflowVersion, edriv1.WorkflowDefined]       = rpcnames.WorkflowsSetVersionProcedure
	workflowsAnswer       nodes.Unary[edriv1.AnswerChanges, edriv1.WorkflowDefined]            = rpcnames.WorkflowsAnswerProcedure
	workflowsMoveRuns     nodes.Unary[edriv1.MoveRunsRequest, edriv1.MoveRunsResponse]         = rpcnames.WorkflowsMoveRunsProcedure
)

// WorkflowVersions lists versions of a workflow: the versions that workers or runs use, the highest defined version,
// and the version for new runs.
type WorkflowVersions struct {
	Workflow string
	// NewRuns is the default version for new runs. If the flag (Set) is true, SetWorkflowVersion chose it. Otherwise it
	// is the newest version that workers serve.
	NewRuns  uint32
	Set      bool
	Versions []VersionUse // the newest first
	// More is true if the counts in VersionUse.Running are incomplete. They cover only the latest 100,000 runs of all
	// workflows.
	More bool
	// Answers has the answers of AnswerChanges, oldest first.
	Answers []run.ChangeAnswer
}

// VersionUse counts the workers and runs of one version of a workflow.
type VersionUse struct {
	Version uint32
	Workers int
	Running uint64 // runs under way
	Waiting uint64 // how many of the running runs wait for a worker
	// Unbegun counts the runs that have no worker and have recorded nothing. MoveRuns can move such runs to another
	// version.
	Unbegun uint64
}

// WorkflowVersions returns the versions of a workflow, or of all workflows if the name is empty.
func (c *Client) WorkflowVersions(ctx context.Context, workflow string) ([]WorkflowVersions, error) {
	return c.listVersions(ctx, &edriv1.ListVersionsRequest{Workflow: workflow})
}

// WorkflowWorkers is like WorkflowVersions, but counts only the workers. So it is quick however many
// runs are open. It may leave out versions that only runs use.
func (c *Client) WorkflowWorkers(ctx context.Context, workflow string) ([]WorkflowVersions, error) {
	return c.listVersions(ctx, &edriv1.ListVersionsRequest{Workflow: workflow, WorkersOnly: true})
}

func (c *Client) listVersions(ctx context.Context, request *edriv1.ListVersionsRequest) ([]WorkflowVersions, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, workflowsListVersions, request)
	if err != nil {
		return nil, err
	}
	list := make([]WorkflowVersions, len(m.Workflows))
	for i, w := range m.Workflows {
		list[i] = WorkflowVersions{Workflow: w.Name, NewRuns: w.NewRuns, Set: w.Set, More: m.More}
		for _, kept := range w.Answers {
			list[i].Answers = append(list[i].Answers, runwire.AnswerOf(kept))
		}
		for _, v := range w.Versions {
			list[i].Versions = append(list[i].Versions, VersionUse{
				Version: v.Version, Workers: int(v.Workers), Running: v.Running, Waiting: v.Waiting, Unbegun: v.Unbegun,
			})
		}
	}
	return list, nil
}

// SetWorkflowVersion sets and returns the version that new runs use unless they request a version. Pass 0 to use the
// newest version that workers serve, which is the default.
func (c *Client) SetWorkflowVersion(ctx context.Context, workflow string, version uint32) (uint32, error) {
	response, err := nodes.Invoke(ctx, c.cluster.Repeat, workflowsSetVersion, &edriv1.SetWorkflowVersion{Name: workflow, Version: version})
	return response.GetVersion(), err
}

// MoveRuns moves runs from one version of a workflow to another. A target version of 0 means the default version for
// new runs.
//
// MoveRuns moves only runs that have no worker and whose code has recorded nothing, and returns how many. A step that
// their last worker had begun may have taken effect outside of the cluster.
func (c *Client) MoveRuns(ctx context.Context, workflow string, from, to uint32) (moved uint64, err error) {
	request := &edriv1.MoveRunsRequest{Workflow: workflow, From: from, To: to}
	response, err := nodes.Invoke(ctx, c.cluster.Repeat, workflowsMoveRuns, request)
	return response.GetMoved(), err
}

// AnswerChanges says how the runs of a workflow treat unfinished calls that new code changes, renames or drops. The
// answers cover the calls that have begun, and the calls that begin within deployWithin (0 means one hour). A run
// that is already paused for such a call continues after RetryRun.
func (c *Client) AnswerChanges(ctx context.Context, workflow string, deployWithin time.Duration, answers ...run.ChangeAnswer) error {
	_, err := nodes.Invoke(ctx, c.cluster.Repeat, workflowsAnswer, runwire.AnswersMessage(workflow, deployWithin, answers))
	return err
}
