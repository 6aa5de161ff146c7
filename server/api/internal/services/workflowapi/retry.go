package workflowapi

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/workflows/engine"
)

func registerRetry(t *rpc.Table) {
	rpc.UnaryAtLeader(t, rpcnames.WorkflowsRetryProcedure, rpc.Decoded(retryRun), auth.ByCommit.Unaudited(auth.InRunHistory))
	rpc.UnaryAtLeader(t, rpcnames.RepairsPreviewProcedure, previewRepair, auth.InHandler.Unaudited(auth.OnlyReads)) // the request does not name the run's workflow
}

// uncheckedWarning is the warning of a repair that has gone ahead without a replay.
const uncheckedWarning = "no worker has replayed the run first, so it may be paused when a worker takes it"

// retryRun lets a paused run go on, and starts another one in the place of a failed run.
func retryRun(ctx context.Context, s *backend.Service, m *edriv1.RetryRun) (*edriv1.RunChanged, error) {
	for try := 1; ; try++ {
		number, mayHaveFailed, err := runToRepair(ctx, s, m.Id, m.Number)
		if err != nil {
			return nil, err
		}
		m.Number = number
		if !mayHaveFailed {
			return retryPaused(ctx, s, m)
		}
		plan, err := planRetry(ctx, s, m, false)
		if err != nil {
			return nil, err
		}
		body, err := plan.Op()
		if err != nil {
			return nil, err
		}
		r, err := s.ExecuteOp(ctx, ops.ResetRun, body)
		if event.CodeOf(err) != event.CodeRevisionConflict || try == maxResets { // else a child has changed meanwhile
			return &edriv1.RunChanged{Number: r.GetRunStarted().GetNumber(), Warning: warningOf(&plan)}, err
		}
	}
}

// retryPaused lets a paused run go on, if the gate allows it.
func retryPaused(ctx context.Context, s *backend.Service, m *edriv1.RetryRun) (*edriv1.RunChanged, error) {
	if m.Step != "" || len(m.Results) > 0 {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s/%d has not failed; to retry a paused run, leave the step out", m.Id, m.Number)
	}
	plan, err := planRetry(ctx, s, m, true)
	if event.CodeOf(err) == event.CodeCheckFailed { // no failure has paused it, as the operation will say
		err = checkResume(ctx, s, m.Id, m.Number)
	}
	if err := cmp.Or(err, plan.Refusal); err != nil {
		return nil, err
	}
	body, err := proto.Marshal(&edriv1.RetryRun{Id: m.Id, Number: m.Number, Note: m.Note, Accept: m.Accept})
	if err != nil {
		return nil, err
	}
	r, err := s.ExecuteOp(ctx, ops.RetryRun, body)
	return &edriv1.RunChanged{Number: r.GetRunChanged().GetNumber(), Warning: warningOf(&plan)}, err
}

func warningOf(plan *engine.Plan) string {
	if plan.Unchecked {
		return uncheckedWarning
	}
	return ""
}

// pauseRun pauses a run, or resumes it unless that would repeat a step that must be named.
func pauseRun(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.PauseRun]) (*edriv1.RunChanged, error) {
	m, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	if !m.Paused {
		if err := checkResume(ctx, s, m.Id, m.Number); err != nil {
			return nil, err
		}
	}
	return changeRun[edriv1.PauseRun](ops.PauseRun)(ctx, s, f)
}

// runToRepair finds a run that the caller may control, and reports whether it has ended in a way that a retry may repair.
func runToRepair(ctx context.Context, s *backend.Service, id string, number uint64) (found uint64, mayHaveFailed bool, err error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return 0, false, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	r, err := runFor(ctx, v, id, number, core.Control)
	return r.Number, r.Status == run.Failed || r.Status == run.Canceled || r.Status == run.TimedOut, err
}

func planRetry(ctx context.Context, s *backend.Service, m *edriv1.RetryRun, preview bool) (engine.Plan, error) {
	accept, err := run.ParseRisks(m.Accept...)
	if err != nil {
		return engine.Plan{}, err
	}
	allowed := rightsToRun(ctx, s, m.Id, m.Number, core.Control)
	plan, err := s.Config.Workflows.PlanRetry(ctx, s.Config.Node.View, engine.Retry{
		Run: m.Id, Number: m.Number, Step: m.Step, Note: m.Note, Repeat: m.Repeat, Results: m.Results, Preview: preview,
		Accept: accept, Strict: m.Strict,
	})
	return plan, cmp.Or(allowed(), err)
}

func resetOf(m *edriv1.ResetRun) (engine.Reset, error) {
	accept, err := run.ParseRisks(m.Accept...)
	return engine.Reset{
		Run: m.Id, Number: m.Number, Revision: event.Revision(m.Revision), DropSignals: m.DropSignals, Reason: m.Reason,
		Repeat: m.Repeat, Accept: accept, Strict: m.Strict,
	}, err
}

func planReset(ctx context.Context, s *backend.Service, m *edriv1.ResetRun) (engine.Plan, error) {
	ask, err := resetOf(m)
	if err != nil {
		return engine.Plan{}, err
	}
	allowed := rightsToRun(ctx, s, m.Id, m.Number, core.Control)
	plan, err := s.Config.Workflows.PlanReset(ctx, s.Config.Node.View, ask)
	return plan, cmp.Or(allowed(), err)
}

// previewRepair tells what a retry or a reset would repeat.
func previewRepair(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.PreviewRepairRequest]) (*edriv1.RepairPreview, error) {
	m, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	if bulk := m.GetBulk(); bulk != nil {
		return previewBulkRepair(ctx, s, bulk)
	}
	var plan engine.Plan
	switch retry, reset := m.GetRetry(), m.GetReset_(); {
	case retry != nil:
		if retry.Number, _, err = runToRepair(ctx, s, retry.Id, retry.Number); err == nil {
			plan, err = planRetry(ctx, s, retry, true)
		}
	case reset != nil:
		if reset.Number, _, err = runToRepair(ctx, s, reset.Id, reset.Number); err == nil {
			plan, err = planReset(ctx, s, reset)
		}
	default:
		err = event.Errorf(event.CodeInvalid, "retry, reset and bulk: one of them is needed")
	}
	if err != nil {
		return nil, err
	}
	preview := &edriv1.RepairPreview{Repeats: plan.Repeats, Warnings: plan.Warnings, ChecksRisks: true, Command: plan.Command, Unchecked: plan.Unchecked}
	if plan.Refusal != nil {
		preview.Refusal = event.AsError(plan.Refusal).Message
	}
	for _, risk := range plan.Risks {
		preview.Risks = append(preview.Risks, riskMessage(risk))
	}
	for _, pause := range plan.Pauses {
		preview.Pauses = append(preview.Pauses, pauseMessage(pause))
	}
	for _, u := range plan.Undecided {
		preview.Undecided = append(preview.Undecided, &edriv1.UndecidedWork{Name: u.Name, Why: u.Why, RepeatOnly: u.RepeatOnly})
	}
	return preview, nil
}
