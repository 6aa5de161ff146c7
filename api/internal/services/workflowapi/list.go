package workflowapi

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/internal/auth"
	"github.com/edri-io/edri/api/internal/backend"
	"github.com/edri-io/edri/api/internal/lists"
	"github.com/edri-io/edri/api/internal/rpc"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/workflows/engine"
)

// Bounds of one List of runs.
const (
	defaultRuns = 100
	maxRuns     = 1000
)

func registerList(t *rpc.Table) {
	rpc.Unary(t, rpcnames.WorkflowsResetProcedure, rpc.Decoded(resetRun), auth.ByCommit.Unaudited(auth.InRunHistory))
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
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	if err := mayRun(ctx, s, m.Id, m.Number, core.Control); err != nil {
		return nil, err
	}
	for try := 1; ; try++ {
		body, err := resetOp(s, m)
		if err != nil {
			return nil, err
		}
		r, err := s.ExecuteOp(ctx, ops.ResetRun, body)
		if event.CodeOf(err) != event.CodeRevisionConflict || try == maxResets {
			return r.GetRunStarted(), err
		}
		if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
			return nil, err
		}
	}
}

// resetOp returns the encoded operation, with the fields that the node adds.
func resetOp(s *backend.Service, m *edriv1.ResetRun) ([]byte, error) {
	plan, err := planReset(s, m)
	if err != nil {
		return nil, err
	}
	return opOf(s, &plan)
}
