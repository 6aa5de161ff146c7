package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows/engine/internal/bulk"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
	"github.com/edri-io/edri/workflows/engine/internal/retention"
	"github.com/edri-io/edri/workflows/engine/internal/rights"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// StateMachine returns the machine with its table of operations.
func (m *Machine) StateMachine() core.StateMachine {
	return core.StateMachine{
		Name: rows.Table, Ops: m.table(),
		Reacts: waits.Reacts, Appended: m.appended, CheckPurge: retention.CheckPurge,
		Needs: retention.PinNeeds, NeedsTogether: retention.WaitsNeed, Owner: retention.PinOwner, Dependents: retention.Dependents,
		Leftovers: retention.Leftovers, Losses: retention.Losses, Unreached: queues.Unreached,
	}
}

func (m *Machine) table() []core.Row {
	return []core.Row{
		core.Op(ops.DefineWorkflow, "define_workflow", runop.DecodeDefinition, runop.CheckDefinition, execute(m, (*execution).define)).Needs(rights.ToDefine),
		core.Op(ops.SetWorkflowVersion, "set_workflow_version", runop.DecodeVersion, runop.CheckVersion, execute(m, inTx(setVersion))).
			Audits(func(o runop.Version) core.Act { return core.Act{Done: "set", Kind: "workflow", Name: string(o.Type)} }).
			Needs(func(o runop.Version) []core.Right { return rights.On(core.Control, o.Type) }),
		core.Op(ops.AnswerChanges, "answer_changes", runop.DecodeAnswers, runop.CheckAnswers, execute(m, inPart((*execution).answerWaker, answerWaker.answerChanges))).
			Audits(func(o runop.Answers) core.Act { return core.Act{Done: "set", Kind: "workflow", Name: string(o.Type)} }).
			Needs(func(o runop.Answers) []core.Right { return rights.On(core.Control, o.Type) }),
		core.Op(ops.StartRun, "start_run", runop.DecodeStart, runop.CheckStart, execute(m, (*execution).startOp)).Prefetches(prefetchStart).
			NeedsIn(func(v *core.View, o runop.Start) ([]core.Right, error) { return rights.ToStart(v, &o, false) }),
		core.Op(ops.SignalRun, "signal_run", runop.DecodeSignalRun, runop.CheckSignalRun, execute(m, byID(core.Signal, (*execution).signal))).
			NeedsIn(func(v *core.View, o runop.SignalRun) ([]core.Right, error) {
				return rights.OnRun(core.Signal, v, o.Target)
			}).
			NeedsAfter(rights.SignalsStarted[runop.SignalRun]),
		core.Op(ops.UpdateRun, "update_run", runop.DecodeUpdate, runop.CheckUpdate, execute(m, byID(core.Signal, (*execution).update))).
			NeedsIn(func(v *core.View, o runop.Update) ([]core.Right, error) {
				return rights.OnRun(core.Signal, v, o.Target)
			}).
			NeedsAfter(rights.SignalsStarted[runop.Update]),
		core.Op(ops.CancelRun, "cancel_run", runop.DecodeCancel, runop.CheckReason, execute(m, byID(core.Control, (*execution).cancel))).NeedsIn(rights.ToControl),
		core.Op(ops.TerminateRun, "terminate_run", runop.DecodeNote, runop.CheckReason, execute(m, byID(core.Control, (*execution).terminate))).Spares().NeedsIn(rights.ToControl),
		core.Op(ops.PauseRun, "pause_run", runop.DecodePause, runop.CheckPause, execute(m, byID(core.Control, inPart((*execution).pauser, pauser.pause)))).
			NeedsIn(func(v *core.View, o runop.Pause) ([]core.Right, error) {
				return rights.OnRun(core.Control, v, o.Target)
			}),
		core.Op(ops.RetryRun, "retry_run", runop.DecodeRetryPaused, runop.CheckRetryPaused, execute(m, byID(core.Control, inPart((*execution).pauser, pauser.retry)))).
			NeedsIn(func(v *core.View, o runop.RetryPaused) ([]core.Right, error) { return rights.ToControl(v, o.WithNote) }),
		core.Op(ops.RetryStep, "retry_step", runop.DecodeRetryStep, runop.CheckRetryStep, execute(m, byID(core.Control, (*execution).retryStep))).
			NeedsIn(func(v *core.View, o runop.RetryStep) ([]core.Right, error) {
				return rights.OnRun(core.Control, v, o.Target)
			}),
		core.Op(ops.ResetRun, "reset_run", runop.DecodeReset, runop.CheckReset, execute(m, byID(core.Control, (*execution).reset))).
			SinceFor(runop.LevelOfReset).NeedsIn(rights.ToReset),
		core.Op(ops.CompleteStep, "complete_step", runop.DecodeComplete, runop.CheckComplete, execute(m, byID(core.Control, (*execution).complete))).
			NeedsIn(func(v *core.View, o runop.Complete) ([]core.Right, error) {
				return rights.OnRun(core.Control, v, o.Target)
			}),
		core.Op(ops.DeleteRun, "delete_run", runop.DecodeNote, runop.CheckReason, execute(m, byID(core.Control, inPart((*execution).forgetter, forgetter.deleteOp)))).Spares().
			Audits(deletionOfRun).NeedsIn(rights.ToControl),
		core.Op(ops.AdvanceRun, "advance_run", runop.DecodeAdvance, m.checkAdvanceOp, m.countedAdvance()).
			NeedsIn(func(v *core.View, o runop.Advance) ([]core.Right, error) { return rights.ToAdvance(&m.delayer, v, o) }),
		core.Op(ops.SetQueue, "set_queue", runop.DecodeQueue, runop.CheckQueue, execute(m, inQueues((*queues.Permits).SetQueue))).
			Audits(func(o runop.Queue) core.Act { return actOnQueue("set", o.Name) }).
			Needs(func(o runop.Queue) []core.Right { return rights.OnQueue(core.Define, o.Name) }),
		core.Op(ops.DeclareQueue, "declare_queue", runop.DecodeDeclaredQueue, runop.CheckQueue, execute(m, inQueues((*queues.Permits).DeclareQueue))).
			Needs(func(o runop.Queue) []core.Right { return rights.OnQueue(core.Use, o.Name) }),
		core.Op(ops.ResetQueue, "reset_queue", runop.DecodeResetQueue, runop.CheckQueue, execute(m, inQueues((*queues.Permits).ResetQueue))).
			Audits(func(o runop.Queue) core.Act { return actOnQueue("set", o.Name) }).
			Needs(func(o runop.Queue) []core.Right { return rights.OnQueue(core.Define, o.Name) }),
		core.Op(ops.PauseQueue, "pause_queue", runop.DecodePauseQueue, runop.CheckPauseQueue, execute(m, inQueues((*queues.Permits).PauseQueue))).
			Audits(func(o runop.PauseQueue) core.Act { return actOnQueue(core.PausedOrResumed(o.Paused), o.Name) }).
			Needs(func(o runop.PauseQueue) []core.Right { return rights.OnQueue(core.Control, o.Name) }),
		core.Op(ops.DeleteQueue, "delete_queue", runop.DecodePauseQueue, runop.CheckDeleteQueue, execute(m, inQueues((*queues.Permits).DeleteQueue))).Spares().
			Audits(func(o runop.PauseQueue) core.Act { return actOnQueue("deleted", o.Name) }).
			Needs(func(o runop.PauseQueue) []core.Right { return rights.OnQueue(core.Define, o.Name) }),
		core.Op(ops.DismissForgottenFailures, "dismiss_forgotten_failures", runop.DecodeDismissForgotten, runop.CheckDismissForgotten, execute(m, inTx(failures.DismissForgotten))).
			Needs(func(o runop.DismissForgotten) []core.Right { return rights.On(core.Control, o.Type) }).
			Audits(func(o runop.DismissForgotten) core.Act {
				return core.Act{Done: "dismissed", Kind: "workflow", Name: string(o.Type)}
			}),
		core.Op(ops.DismissRun, "dismiss_run", runop.DecodeNote, runop.CheckReason, execute(m, byID(core.Control, (*execution).dismiss))).NeedsIn(rights.ToControl),
		core.Op(ops.StartBulkRepair, "start_bulk_repair", bulk.DecodeStart, bulk.Check, execute(m, inTx(bulk.Start))).Needs(bulk.Rights),
		core.Op(ops.StopBulkRepair, "stop_bulk_repair", bulk.DecodeStop, bulk.Check, execute(m, inTx(bulk.Stop))).Spares().Needs(bulk.Rights),

		// Any node proposes this internal operation; see ../queues/erase.go.
		core.Op(ops.EraseQueueKeys, "erase_queue_keys", queues.DecodeEraseKeys, nil, execute(m, inQueues((*queues.Permits).EraseKeys))).Spares(),

		// Only the leader proposes the following operations.
		core.Op(ops.LoseRuns, "lose_runs", runop.DecodeLose, nil, execute(m, (*execution).lose)),
		core.Op(ops.Looked, "looked", waits.DecodeFinding, nil, execute(m, (*execution).looked)),
		core.Op(ops.ServeVersion, "serve_version", runop.DecodeVersion, nil, execute(m, inTx(serveVersion))),
		core.Op(ops.MoveRuns, "move_runs", runop.DecodeMove, nil, execute(m, (*execution).moveRuns)),
		core.Op(ops.AdvanceBulkRepair, "advance_bulk_repair", bulk.DecodeAdvance, nil, execute(m, inTx(bulk.ApplyAdvance))),
		core.Op(ops.PurgeRunData, "purge_run_data", retention.DecodePurge, nil, retention.ApplyPurge).Since(feature.RunsTakeData).Spares(),
		core.Op(ops.SetRunRules, "set_run_rules", runop.DecodeSetRules, nil, execute(m, (*execution).setRules)),
	}
}

// execute turns the callback into a handler for the table of operations. The handler runs inside Machine.within, which
// writes the changed runs afterwards.
func execute[T any](m *Machine, do func(*execution, T) ([]byte, error)) func(*core.Tx, T) ([]byte, error) {
	return func(tx *core.Tx, o T) (result []byte, err error) {
		err = m.within(tx, func(x *execution) error {
			result, err = do(x, o)
			return err
		})
		return result, err
	}
}

// inTx adapts an operation that needs only the transaction.
func inTx[T any](do func(*core.Tx, T) ([]byte, error)) func(*execution, T) ([]byte, error) {
	return func(x *execution, o T) ([]byte, error) { return do(x.tx, o) }
}

// inPart adapts a method of a part of the execution.
func inPart[P, T any](part func(*execution) P, do func(P, T) ([]byte, error)) func(*execution, T) ([]byte, error) {
	return func(x *execution, o T) ([]byte, error) { return do(part(x), o) }
}

// inQueues adapts a method of queues.Permits for the table of operations.
func inQueues[T any](do func(*queues.Permits, T) ([]byte, error)) func(*execution, T) ([]byte, error) {
	return func(x *execution, o T) ([]byte, error) { return do(&x.permits, o) }
}

func (x *execution) looked(o waits.Finding) ([]byte, error) { return x.waits.TakeFinding(o) }

func (m *Machine) countedAdvance() func(*core.Tx, runop.Advance) ([]byte, error) {
	advance := execute(m, byID(core.Work, (*execution).advance))
	return func(tx *core.Tx, o runop.Advance) ([]byte, error) {
		result, err := advance(tx, o)
		if err == nil {
			m.Meter.Advances.Add(1)
		}
		return result, err
	}
}

func (m *Machine) checkAdvanceOp(o runop.Advance) error {
	return markAdvanceError(o.ID, m.checker().Check(o))
}

// byID wraps an operation on a run (see rights.OnRun). If the operation names the run only by its id, the wrapper
// checks the caller's permissions again. A run of another workflow may have taken the id since the first check.
func byID[T interface{ Named() rows.Target }](verb core.Verb, do func(*execution, T) ([]byte, error)) func(*execution, T) ([]byte, error) {
	return func(x *execution, o T) ([]byte, error) {
		if t, granted := o.Named(), x.tx.Granted(); t.Number == 0 && len(granted) > 0 {
			r, err := x.runs.find(t)
			if err == nil && !granted.Allows(verb, core.Workflows, string(r.Type)) {
				return nil, event.Errorf(event.CodeCheckFailed, "the id %s has gone to a run of another workflow since the rights were checked", t.ID)
			}
		}
		return do(x, o)
	}
}
