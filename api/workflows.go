package api

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	runwire "github.com/edri-io/edri/workflows/wire"
)

func addWorkflows(t *table) {
	unary(t, edriv1connect.WorkflowsDefineProcedure, (*service).defineWorkflow, byCommit.audited("edri.control.created"))
	unary(t, edriv1connect.WorkflowsListDefinitionsProcedure, (*service).listDefinitions, filtered.unaudited(onlyReads))
	unary(t, edriv1connect.WorkflowsStartProcedure, (*service).startRun, byCommit.unaudited(inRunHistory))
	unary(t, edriv1connect.WorkflowsSignalProcedure, changeRun[edriv1.SignalRun](ops.SignalRun), byCommit.unaudited(inRunHistory))
	unary(t, edriv1connect.WorkflowsCancelProcedure, changeRun[edriv1.CancelRun](ops.CancelRun), byCommit.unaudited(inRunHistory))
	unary(t, edriv1connect.WorkflowsTerminateProcedure, changeRun[edriv1.TerminateRun](ops.TerminateRun), byCommit.unaudited(inRunHistory))
	unary(t, edriv1connect.WorkflowsPauseProcedure, (*service).pauseRun, byCommit.unaudited(inRunHistory))
	unary(t, edriv1connect.WorkflowsDeleteProcedure, changeRun[edriv1.DeleteRun](ops.DeleteRun), byCommit.audited("edri.control.deleted"))
	unary(t, edriv1connect.WorkflowsUpdateProcedure, (*service).updateRun, byCommit.unaudited(inRunHistory))
	unaryAtLeader(t, edriv1connect.WorkflowsGetProcedure, decoded((*service).getRun), inHandler.unaudited(onlyReads))     // the request does not name the run's workflow
	unaryAtLeader(t, edriv1connect.WorkflowsQueryProcedure, decoded((*service).queryRun), inHandler.unaudited(onlyReads)) // the request does not name the run's workflow
}

func (s *service) defineWorkflow(ctx context.Context, f *wire.Frame[edriv1.DefineWorkflow]) (*edriv1.WorkflowDefined, error) {
	r, err := executeFrame(ctx, s, ops.DefineWorkflow, f)
	return r.GetWorkflowDefined(), err
}

func (s *service) startRun(ctx context.Context, f *wire.Frame[edriv1.StartRun]) (*edriv1.RunStarted, error) {
	r, err := executeFrame(ctx, s, ops.StartRun, f)
	return r.GetRunStarted(), err
}

// changeRun returns the handler of an operation whose result is a RunChanged.
func changeRun[M any](op int32) func(*service, context.Context, *wire.Frame[M]) (*edriv1.RunChanged, error) {
	return func(s *service, ctx context.Context, f *wire.Frame[M]) (*edriv1.RunChanged, error) {
		r, err := executeFrame(ctx, s, op, f)
		return r.GetRunChanged(), err
	}
}

// executeFrame executes a message as the one operation of a commit.
func executeFrame[M any](ctx context.Context, s *service, op int32, f *wire.Frame[M]) (*edriv1.OpResult, error) {
	if _, err := f.Message(); err != nil {
		return nil, invalid(err)
	}
	return s.executeOp(ctx, op, f.Bytes)
}

func (s *service) listDefinitions(ctx context.Context, _ *wire.Frame[edriv1.ListWorkflowsRequest]) (*edriv1.ListWorkflowsResponse, error) {
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	response := &edriv1.ListWorkflowsResponse{}
	hides := callerOf(ctx).hides(core.Read, core.Workflows)
	for b, err := range engine.Definitions(v) {
		if err != nil {
			return nil, err
		}
		m := new(edriv1.DefineWorkflow)
		if err := proto.Unmarshal(b, m); err != nil {
			return nil, err
		}
		if hides == nil || !hides(m.Name) {
			response.Workflows = append(response.Workflows, m)
		}
	}
	return response, nil
}

func (s *service) updateRun(ctx context.Context, f *wire.Frame[edriv1.UpdateRun]) (*edriv1.UpdateOutcome, error) {
	m, err := f.Message()
	if err != nil {
		return nil, invalid(err)
	}
	r, err := s.executeOp(ctx, ops.UpdateRun, f.Bytes)
	if err != nil {
		return nil, err
	}
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	number := r.GetRunChanged().GetNumber()
	allowed := s.rightsToRun(ctx, m.Id, number, core.Signal)
	ctx, stop := while(ctx, allowed)
	defer stop()
	result, failure, err := s.cfg.Workflows.AwaitUpdate(ctx, s.cfg.Node, number, m.UpdateId)
	if err = cmp.Or(withheld(ctx, allowed()), committed(s.stopError(err))); err != nil {
		return nil, err
	}
	return &edriv1.UpdateOutcome{Result: string(result), Error: string(failure)}, nil
}

func (s *service) getRun(ctx context.Context, m *edriv1.GetRunRequest) (*edriv1.WorkflowRun, error) {
	if err := s.awaitKeys(ctx, m.Consistency, m.MinPosition); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	r, err := runFor(ctx, v, m.Id, m.Number, core.Control, core.Read)
	if err != nil {
		return nil, err
	}
	if !callerOf(ctx).may(core.Read, core.Workflows, r.Type) {
		return runOutline(&r), nil
	}
	d, err := engine.DetailsOf(v, r.Number, true)
	if err != nil {
		return nil, err
	}
	run := runMessage(&r, &d)
	permits, err := engine.PermitsOf(v, r.Number, s.cfg.Node.Now())
	if err != nil {
		return nil, err
	}
	for _, p := range permits {
		if !p.Held && !callerOf(ctx).may(core.Read, core.Queues, p.Queue) {
			p.Why = "" // it tells of the queue's limits and use
		}
		run.Permits = append(run.Permits, runwire.PermitMessage(p))
	}
	run.Worker = s.cfg.Workflows.Holder(r.Number)
	if n, known := s.cfg.Workflows.Workers(workflows.Workflow{Type: r.Type, Version: r.Version}); known {
		run.Workers = proto.Uint32(uint32(n))
	}
	return run, nil
}

// runFor returns a run if the caller has one of some rights to its workflow.
func runFor(ctx context.Context, v *core.View, id string, number uint64, verbs ...core.Verb) (engine.Run, error) {
	r, err := engine.RunOf(v, id, number)
	if err != nil {
		return r, err
	}
	return r, callerOf(ctx).needsOneToRun(r.Type, id, number, verbs...)
}

// needsOneToRun returns why the caller has none of some rights to a run. Pass the id and number as the caller gave them.
func (c caller) needsOneToRun(workflow, id string, number uint64, verbs ...core.Verb) error {
	rights := make([]core.Right, len(verbs))
	for i, verb := range verbs {
		rights[i] = engine.RightTo(verb, workflow, id, number)
	}
	return c.needsOne(rights...)
}

// mayRun checks whether the caller has one of some rights to a run's workflow.
func (s *service) mayRun(ctx context.Context, id string, number uint64, verbs ...core.Verb) error {
	if callerOf(ctx).grants() == nil {
		return nil
	}
	v := s.cfg.Node.View()
	defer v.Close()
	_, err := runFor(ctx, v, id, number, verbs...)
	return err
}

// rightsToRun returns the check of a caller that waits for a run: has it still one of some rights to the
// run's workflow? If the node does not know the run, only the credential is checked.
func (s *service) rightsToRun(ctx context.Context, id string, number uint64, verbs ...core.Verb) (allowed func() error) {
	c := callerOf(ctx)
	if c.unchecked() {
		return func() error { return nil }
	}
	v := s.cfg.Node.View()
	defer v.Close()
	var rights []core.Right
	if r, err := engine.RunOf(v, id, number); err == nil {
		for _, verb := range verbs {
			rights = append(rights, core.Right{Verb: verb, Object: core.Workflows, Name: r.Type, Of: "run " + id})
		}
	}
	return func() error { return cmp.Or(c.stillNeeds(), c.needsOne(rights...)) }
}

func runMessage(r *engine.Run, d *engine.Details) *edriv1.WorkflowRun {
	m := &edriv1.WorkflowRun{
		Id: r.ID, Number: r.Number, Type: r.Type, Version: r.Version, Status: runwire.StatusMessage(r.Status), Paused: r.Paused,
		Note: d.Note, Started: r.Started, Ended: r.Ended, Advance: r.Advance, Events: r.Events,
		Attributes: string(d.Attributes), Memo: string(d.Memo), Correlation: r.Correlation,
		Result: string(d.Result), Error: string(d.Failure), Parent: d.Parent, Next: r.Next, Unread: r.Unread, Busy: r.Busy,
		ScheduledFor: d.Scheduled, Queued: r.Queued, HashedIds: r.HashedIDs, Fault: d.Fault, Unfinished: unfinishedMessages(d),
		Defaults: replayrules.DefaultsOf(r.Rules).String(),
	}
	m.AwaitedSignals = r.Signals
	if r.Ended == 0 { // afterwards the history names them
		for _, name := range slices.Sorted(maps.Keys(d.UnreadSignals)) {
			m.UnreadSignals = append(m.UnreadSignals, &edriv1.UnreadSignals{Name: name, Count: d.UnreadSignals[name]})
		}
	}
	m.CanceledBy = d.CanceledBy
	if r.Paused {
		m.PausedBy = d.PausedBy
	}
	if f := d.Failing; f.Seq != 0 {
		m.Failing = failingMessage(f)
	}
	if r.First != r.Number {
		m.First = r.First
	}
	m.History = rangeMessages(r.History)
	m.Original, m.Undone = d.Lineage.Original, rangeMessages(d.Lineage.Undone)
	for _, o := range d.Open {
		m.Open = append(m.Open, &edriv1.OpenItem{Kind: edriv1.OpenItem_Kind(o.Kind), Seq: o.Seq, Due: o.Due, What: o.What})
	}
	return m
}

func rangeMessages(ranges []workflows.Range) (list []*edriv1.RevisionRange) {
	for _, h := range ranges {
		list = append(list, &edriv1.RevisionRange{From: uint64(h.From), To: uint64(h.To), Since: uint64(h.Since)})
	}
	return list
}

// queriedRun returns the run that a query goes to, if the caller may read it.
func queriedRun(ctx context.Context, v *core.View, m *edriv1.QueryRunRequest) (r engine.Run, err error) {
	number := m.Number
	if m.Follow {
		if number, err = engine.LastSuccessor(v, m.Id, number); err != nil {
			return r, err
		}
	}
	return runFor(ctx, v, m.Id, number, core.Read)
}

func (s *service) queryRun(ctx context.Context, m *edriv1.QueryRunRequest) (*edriv1.QueryRunResponse, error) {
	if err := s.await(ctx, freshness{linearizable: true}); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	r, err := queriedRun(ctx, v, m)
	v.Close()
	if err != nil {
		return nil, err
	}
	if err := s.cfg.Node.Paused(); err != nil {
		return nil, err
	}
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	allowed := s.rightsToRun(ctx, m.Id, r.Number, core.Read)
	// By its number: a run of another workflow may have taken the id since.
	result, failure, err := s.cfg.Workflows.Query(ctx, m.Id, r.Number, m.Name, []byte(m.Input))
	if err = cmp.Or(allowed(), s.stopError(err)); err != nil {
		return nil, err
	}
	response := &edriv1.QueryRunResponse{Result: string(result)}
	if failure != nil {
		b, err := json.Marshal(failure)
		if err != nil {
			return nil, err
		}
		response.Error = string(b)
	}
	return response, nil
}
