package workflowapi

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/workflows/engine"
)

func registerRuns(t *rpc.Table) {
	rpc.Unary(t, rpcnames.WorkflowsDefineProcedure, defineWorkflow, auth.ByCommit.Audited("edri.control.created"))
	rpc.Unary(t, rpcnames.WorkflowsListDefinitionsProcedure, listDefinitions, auth.Filtered.Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.WorkflowsStartProcedure, startRun, auth.ByCommit.Unaudited(auth.InRunHistory))
	rpc.Unary(t, rpcnames.WorkflowsSignalProcedure, changeRun[edriv1.SignalRun](ops.SignalRun), auth.ByCommit.Unaudited(auth.InRunHistory))
	rpc.Unary(t, rpcnames.WorkflowsCancelProcedure, changeRun[edriv1.CancelRun](ops.CancelRun), auth.ByCommit.Unaudited(auth.InRunHistory))
	rpc.Unary(t, rpcnames.WorkflowsTerminateProcedure, changeRun[edriv1.TerminateRun](ops.TerminateRun), auth.ByCommit.Unaudited(auth.InRunHistory))
	rpc.Unary(t, rpcnames.WorkflowsPauseProcedure, pauseRun, auth.ByCommit.Unaudited(auth.InRunHistory))
	rpc.Unary(t, rpcnames.WorkflowsDeleteProcedure, changeRun[edriv1.DeleteRun](ops.DeleteRun), auth.ByCommit.Audited("edri.control.deleted"))
	rpc.Unary(t, rpcnames.WorkflowsUpdateProcedure, updateRun, auth.ByCommit.Unaudited(auth.InRunHistory))
	rpc.UnaryAtLeader(t, rpcnames.WorkflowsGetProcedure, rpc.Decoded(getRun), auth.InHandler.Unaudited(auth.OnlyReads))     // the request does not name the run's workflow
	rpc.UnaryAtLeader(t, rpcnames.WorkflowsQueryProcedure, rpc.Decoded(queryRun), auth.InHandler.Unaudited(auth.OnlyReads)) // the request does not name the run's workflow
}

func defineWorkflow(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.DefineWorkflow]) (*edriv1.WorkflowDefined, error) {
	r, err := backend.ExecuteFrame(ctx, s, ops.DefineWorkflow, f)
	return r.GetWorkflowDefined(), err
}

func startRun(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.StartRun]) (*edriv1.RunStarted, error) {
	r, err := backend.ExecuteFrame(ctx, s, ops.StartRun, f)
	return r.GetRunStarted(), err
}

// changeRun returns the handler of an operation whose result is a RunChanged.
func changeRun[M any](op int32) func(context.Context, *backend.Service, *wire.Frame[M]) (*edriv1.RunChanged, error) {
	return func(ctx context.Context, s *backend.Service, f *wire.Frame[M]) (*edriv1.RunChanged, error) {
		r, err := backend.ExecuteFrame(ctx, s, op, f)
		return r.GetRunChanged(), err
	}
}

func listDefinitions(ctx context.Context, s *backend.Service, _ *wire.Frame[edriv1.ListWorkflowsRequest]) (*edriv1.ListWorkflowsResponse, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	response := &edriv1.ListWorkflowsResponse{}
	hides := auth.CallerOf(ctx).Hides(core.Read, core.Workflows)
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

func updateRun(ctx context.Context, s *backend.Service, f *wire.Frame[edriv1.UpdateRun]) (*edriv1.UpdateOutcome, error) {
	m, err := f.Message()
	if err != nil {
		return nil, apierror.Invalid(err)
	}
	r, err := s.ExecuteOp(ctx, ops.UpdateRun, f.Bytes)
	if err != nil {
		return nil, err
	}
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	number := r.GetRunChanged().GetNumber()
	allowed := rightsToRun(ctx, s, m.Id, number, core.Signal)
	ctx, stop := auth.While(ctx, allowed)
	defer stop()
	result, failure, err := s.Config.Workflows.AwaitUpdate(ctx, s.Config.Node, number, m.UpdateId)
	if err = cmp.Or(auth.Withheld(ctx, allowed()), backend.Committed(stopError(s, err))); err != nil {
		return nil, err
	}
	return &edriv1.UpdateOutcome{Result: string(result), Error: string(failure)}, nil
}

func getRun(ctx context.Context, s *backend.Service, m *edriv1.GetRunRequest) (*edriv1.WorkflowRun, error) {
	if err := s.AwaitFresh(ctx, m.Consistency, m.MinPosition); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	r, err := runFor(ctx, v, m.Id, m.Number, core.Control, core.Read)
	if err != nil {
		return nil, err
	}
	if !auth.CallerOf(ctx).May(core.Read, core.Workflows, r.Type) {
		return runOutline(&r), nil
	}
	d, err := engine.DetailsOf(v, r.Number, true)
	if err != nil {
		return nil, err
	}
	message := runMessage(&r, &d)
	permits, err := engine.PermitsOf(v, r.Number, s.Config.Node.Now())
	if err != nil {
		return nil, err
	}
	for _, p := range permits {
		if !p.Held && !auth.CallerOf(ctx).May(core.Read, core.Queues, p.Queue) {
			p.Why = "" // it tells of the queue's limits and use
		}
		message.Permits = append(message.Permits, runwire.PermitMessage(p))
	}
	message.Worker = s.Config.Workflows.Holder(r.Number)
	if n, known := s.Config.Workflows.Workers(run.Workflow{Type: r.Type, Version: r.Version}); known {
		message.Workers = proto.Uint32(uint32(n))
	}
	return message, nil
}

// runFor returns a run if the caller has one of some rights to its workflow.
func runFor(ctx context.Context, v *core.View, id string, number uint64, verbs ...core.Verb) (engine.Run, error) {
	r, err := engine.RunOf(v, id, number)
	if err != nil {
		return r, err
	}
	return r, needsOneToRun(auth.CallerOf(ctx), r.Type, id, number, verbs...)
}

// needsOneToRun returns why the caller has none of some rights to a run. Pass the id and number as the caller gave them.
func needsOneToRun(c auth.Caller, workflow, id string, number uint64, verbs ...core.Verb) error {
	rights := make([]core.Right, len(verbs))
	for i, verb := range verbs {
		rights[i] = engine.RightTo(verb, workflow, id, number)
	}
	return c.NeedsOne(rights...)
}

// mayRun checks whether the caller has one of some rights to a run's workflow.
func mayRun(ctx context.Context, s *backend.Service, id string, number uint64, verbs ...core.Verb) error {
	if auth.CallerOf(ctx).Grants() == nil {
		return nil
	}
	v := s.Config.Node.View()
	defer v.Close()
	_, err := runFor(ctx, v, id, number, verbs...)
	return err
}

// rightsToRun returns the check of a caller that waits for a run: has it still one of some rights to the
// run's workflow? If the node does not know the run, only the credential is checked.
func rightsToRun(ctx context.Context, s *backend.Service, id string, number uint64, verbs ...core.Verb) (allowed func() error) {
	c := auth.CallerOf(ctx)
	if c.Unchecked() {
		return func() error { return nil }
	}
	v := s.Config.Node.View()
	defer v.Close()
	var rights []core.Right
	if r, err := engine.RunOf(v, id, number); err == nil {
		for _, verb := range verbs {
			rights = append(rights, core.Right{Verb: verb, Object: core.Workflows, Name: r.Type, Of: "run " + id})
		}
	}
	return func() error { return cmp.Or(c.StillNeeds(), c.NeedsOne(rights...)) }
}

func runMessage(r *engine.Run, d *engine.Details) *edriv1.WorkflowRun {
	m := &edriv1.WorkflowRun{
		Id: r.ID, Number: r.Number, Type: r.Type, Version: r.Version, Status: runwire.StatusMessage(r.Status), Paused: r.Paused,
		Note: d.Note, Started: r.Started, Ended: r.Ended, Advance: r.Advance, Events: r.Events,
		Attributes: string(d.Attributes), Memo: string(d.Memo), Correlation: r.Correlation,
		Result: string(d.Result), Error: string(d.Failure), Parent: d.Parent, Next: r.Next, Unread: r.Unread, Busy: r.Busy,
		ScheduledFor: d.Scheduled, Queued: r.Queued, HashedIds: r.HashedIDs, Fault: d.Fault, Unfinished: unfinishedMessages(d),
		Defaults: replayrules.DefaultsOf(r.Rules),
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
		m.Failing = FailingMessage(f)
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

func rangeMessages(ranges []run.Range) (list []*edriv1.RevisionRange) {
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

func queryRun(ctx context.Context, s *backend.Service, m *edriv1.QueryRunRequest) (*edriv1.QueryRunResponse, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	r, err := queriedRun(ctx, v, m)
	v.Close()
	if err != nil {
		return nil, err
	}
	if err := s.Config.Node.Paused(); err != nil {
		return nil, err
	}
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	allowed := rightsToRun(ctx, s, m.Id, r.Number, core.Read)
	// By its number: a run of another workflow may have taken the id since.
	result, failure, err := s.Config.Workflows.Query(ctx, m.Id, r.Number, m.Name, []byte(m.Input))
	if err = cmp.Or(allowed(), stopError(s, err)); err != nil {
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

// runOutline describes a run to a caller who may control it, but not read it. Clients need a run's number
// and status before they repair it.
func runOutline(r *engine.Run) *edriv1.WorkflowRun {
	return &edriv1.WorkflowRun{
		Id: r.ID, Number: r.Number, Type: r.Type, Version: r.Version, Status: runwire.StatusMessage(r.Status), Paused: r.Paused,
		Started: r.Started, Ended: r.Ended, Next: r.Next, HashedIds: r.HashedIDs, History: rangeMessages(r.History),
		Note: "the run's data is hidden, because you lack the right " + core.Right{Verb: core.Read, Object: core.Workflows, Name: r.Type}.String(),
	}
}
