package api

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

func addWorkflowsRetry(t *table) {
	unaryAtLeader(t, edriv1connect.WorkflowsRetryProcedure, decoded((*service).retryRun), byCommit.unaudited(inRunHistory))
	unaryAtLeader(t, edriv1connect.RepairsPreviewProcedure, (*service).previewRepair, inHandler.unaudited(onlyReads)) // the request does not name the run's workflow
}

// retryRun lets a paused run go on, and starts another one in the place of a failed run.
func (s *service) retryRun(ctx context.Context, m *edriv1.RetryRun) (*edriv1.RunChanged, error) {
	for try := 1; ; try++ {
		number, failed, err := s.runToRepair(ctx, m.Id, m.Number)
		switch {
		case err != nil:
			return nil, err
		case !failed && (m.Step != "" || len(m.Results) > 0):
			return nil, event.Errorf(event.CodeCheckFailed, "run %s/%d has not failed; to retry a paused run, leave the step out", m.Id, number)
		case !failed:
			m.Number = number
			return s.retryPaused(ctx, m)
		}
		m.Number = number
		plan, err := s.planRetry(ctx, m, false)
		if err != nil {
			return nil, err
		}
		body, err := s.opOf(&plan)
		if err != nil {
			return nil, err
		}
		r, err := s.executeOp(ctx, ops.ResetRun, body)
		if event.CodeOf(err) != event.CodeRevisionConflict || try == maxResets { // else a child has changed meanwhile
			return &edriv1.RunChanged{Number: r.GetRunStarted().GetNumber()}, err
		}
	}
}

// retryPaused lets a paused run go on, unless that would repeat a step that must be named.
func (s *service) retryPaused(ctx context.Context, m *edriv1.RetryRun) (*edriv1.RunChanged, error) {
	plan, err := s.planRetry(ctx, m, true)
	if event.CodeOf(err) == event.CodeCheckFailed { // no failure has paused it, as the operation will say
		err = nil
	} else if err == nil {
		_, err = s.opOf(&plan)
	}
	if err != nil {
		return nil, err
	}
	op := &edriv1.RetryRun{Id: m.Id, Number: m.Number, Note: m.Note}
	v := s.cfg.Node.View()
	if v.Feature >= feature.ProtectedCalls { // below it, no pause needs an acceptance
		op.Accept = m.Accept
	}
	v.Close()
	body, err := proto.Marshal(op)
	if err != nil {
		return nil, err
	}
	r, err := s.executeOp(ctx, ops.RetryRun, body)
	return r.GetRunChanged(), err
}

// pauseRun pauses a run, or resumes it unless that would repeat a step that must be named.
func (s *service) pauseRun(ctx context.Context, f *wire.Frame[edriv1.PauseRun]) (*edriv1.RunChanged, error) {
	m, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	if !m.Paused {
		if err := s.checkResume(ctx, m); err != nil {
			return nil, err
		}
	}
	return changeRun[edriv1.PauseRun](ops.PauseRun)(s, ctx, f)
}

func (s *service) checkResume(ctx context.Context, m *edriv1.PauseRun) error {
	number, _, err := s.runToRepair(ctx, m.Id, m.Number)
	if err != nil {
		switch event.CodeOf(err) {
		case event.CodeNotFound, event.CodeDenied, event.CodeInvalid:
			return nil // the operation is refused too
		}
		return err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	return engine.CheckResume(v, m.Id, number)
}

// runToRepair finds a run that the caller may control, and reports whether it has failed.
func (s *service) runToRepair(ctx context.Context, id string, number uint64) (found uint64, failed bool, err error) {
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return 0, false, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	r, err := runFor(ctx, v, id, number, core.Control)
	return r.Number, r.Status == workflows.Failed, err
}

func (s *service) planRetry(ctx context.Context, m *edriv1.RetryRun, preview bool) (engine.Plan, error) {
	accept, err := workflows.ParseRisks(m.Accept...)
	if err != nil {
		return engine.Plan{}, err
	}
	allowed := s.rightsToRun(ctx, m.Id, m.Number, core.Control)
	plan, err := s.cfg.Workflows.PlanRetry(ctx, s.cfg.Node.View, engine.Retry{
		Run: m.Id, Number: m.Number, Step: m.Step, Note: m.Note, Repeat: m.Repeat, Results: m.Results, Preview: preview,
		Accept: accept, Strict: m.Strict,
	})
	return plan, cmp.Or(allowed(), err)
}

func (s *service) planReset(m *edriv1.ResetRun) (engine.Plan, error) {
	accept, err := workflows.ParseRisks(m.Accept...)
	if err != nil {
		return engine.Plan{}, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	return engine.Reset{
		Run: m.Id, Number: m.Number, Revision: event.Revision(m.Revision), DropSignals: m.DropSignals, Reason: m.Reason, Accept: accept, Strict: m.Strict,
	}.Plan(v)
}

// opOf returns the operation of a plan. It logs the risks that the plan takes unasked, since not every client shows them.
func (s *service) opOf(plan *engine.Plan) ([]byte, error) {
	body, err := plan.Op()
	if err == nil && len(plan.Unaccepted) > 0 {
		first := plan.Unaccepted[0]
		s.cfg.Logger.Warn("a repair takes a risk that its caller has not accepted", "run", first.Run, "risk", first.Kind, "why", first.Why, "risks", len(plan.Unaccepted))
	}
	return body, err
}

// previewRepair tells what a retry or a reset would repeat.
func (s *service) previewRepair(ctx context.Context, f *wire.Frame[edriv1.PreviewRepairRequest]) (*edriv1.RepairPreview, error) {
	m, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	if bulk := m.GetBulk(); bulk != nil {
		return s.previewBulkRepair(ctx, bulk)
	}
	var plan engine.Plan
	switch retry, reset := m.GetRetry(), m.GetReset_(); {
	case retry != nil:
		if retry.Number, _, err = s.runToRepair(ctx, retry.Id, retry.Number); err == nil {
			plan, err = s.planRetry(ctx, retry, true)
		}
	case reset != nil:
		if reset.Number, _, err = s.runToRepair(ctx, reset.Id, reset.Number); err == nil {
			plan, err = s.planReset(reset)
		}
	default:
		err = event.Errorf(event.CodeInvalid, "retry, reset and bulk: one of them is needed")
	}
	if err != nil {
		return nil, err
	}
	preview := &edriv1.RepairPreview{Repeats: plan.Repeats, Warnings: plan.Warnings, ChecksRisks: true}
	for _, risk := range plan.Risks {
		preview.Risks = append(preview.Risks, riskMessage(risk))
	}
	for _, risk := range plan.Unaccepted {
		preview.Warnings = append(preview.Warnings, risk.Why)
	}
	for _, u := range plan.Undecided {
		preview.Undecided = append(preview.Undecided, &edriv1.UndecidedWork{Name: u.Name, Why: u.Why, RepeatOnly: u.RepeatOnly})
	}
	return preview, nil
}
