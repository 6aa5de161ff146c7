package workflowapi

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/workflows/engine"
)

// Bounds of one List of runs.
const (
	defaultRuns = 100
	maxRuns     = 1000
)

func registerList(t *rpc.Table) {
	rpc.UnaryAtLeader(t, rpcnames.WorkflowsResetProcedure, rpc.Decoded(resetRun), auth.ByCommit.Unaudited(auth.InRunHistory))
	rpc.Unary(t, rpcnames.WorkflowsListProcedure, rpc.Decoded(listRuns), auth.Filtered.Unaudited(auth.OnlyReads))
}

func listRuns(ctx context.Context, s *backend.Service, m *edriv1.ListRunsRequest) (*edriv1.ListRunsResponse, error) {
	limit, err := lists.Limit("runs", m.Limit, defaultRuns, maxRuns)
	if err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, m.Consistency, m.MinPosition); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	hides := auth.CallerOf(ctx).Hides(core.Read, core.Workflows)
	cursor, err := lists.UnbindCursor(v, m.Cursor)
	if err != nil {
		return nil, err
	}
	list := engine.ListVisible
	if m.OldestFirst {
		list = engine.ListOldest
	}
	page, more, err := list(v, time.Unix(0, s.Config.Node.Now()), hides, m.Filter, limit, cursor)
	if err != nil {
		return nil, err
	}
	response := &edriv1.ListRunsResponse{Cursor: lists.BindCursor(v, more)}
	for i := range page {
		response.Runs = append(response.Runs, runMessage(&page[i].Run, &page[i].Details))
	}
	return response, nil
}

// maxResets is how often a reset is tried while the run goes on.
const maxResets = 10

// resetRun collects the signals that are to be received again, and proposes the reset. It
// is refused, and tried again, where the run went on meanwhile.
func resetRun(ctx context.Context, s *backend.Service, m *edriv1.ResetRun) (*edriv1.RunStarted, error) {
	if len(m.Signals) > 0 || m.Through != 0 || len(m.Failures) > 0 || len(m.Children) > 0 || m.Attributes != "" || len(m.Retry) > 0 {
		return nil, event.Errorf(event.CodeInvalid, "signals, through, failures, children, attributes and retry: the node sets these fields; leave them out")
	}
	number, _, err := runToRepair(ctx, s, m.Id, m.Number)
	if err != nil {
		return nil, err
	}
	m.Number = number
	plan, err := planReset(ctx, s, m)
	warning := warningOf(&plan)
	for try := 1; err == nil; try++ {
		var body []byte
		if body, err = plan.Op(); err != nil {
			break
		}
		r, refusal := s.ExecuteOp(ctx, ops.ResetRun, body)
		if event.CodeOf(refusal) != event.CodeRevisionConflict || try == maxResets {
			return &edriv1.RunStarted{Number: r.GetRunStarted().GetNumber(), Started: r.GetRunStarted().GetStarted(), Warning: warning}, refusal
		}
		plan, err = planResetAgain(s, m)
	}
	return nil, err
}

// planResetAgain plans a reset after its run has gone on. It skips the replay, because the history up to the reset point
// is the same, and a busy run would go on again meanwhile.
func planResetAgain(s *backend.Service, m *edriv1.ResetRun) (engine.Plan, error) {
	ask, err := resetOf(m)
	if err != nil {
		return engine.Plan{}, err
	}
	ask.Strict = false
	v := s.Config.Node.View()
	defer v.Close()
	return ask.Plan(v)
}
