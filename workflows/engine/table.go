package engine

import (
	"bytes"
	"cmp"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

// StateMachine returns the machine with its table of operations.
func (m *applier) StateMachine() core.StateMachine {
	return core.StateMachine{
		Name: machineName, Ops: m.table(),
		Reacts: reacts, Appended: m.appended, CheckPurge: checkPurge,
		Needs: pinNeeds, Owner: pinOwner, Leftovers: leftovers, Losses: losses, Unreached: unreached,
	}
}

func (m *applier) table() []core.Row {
	return []core.Row{
		core.Op(ops.DefineWorkflow, "define_workflow", decodeDefinition, checkDefinition, execute(m, (*execution).define)).SinceFor(levelOfDefinition).Needs(defines),
		core.Op(ops.SetWorkflowVersion, "set_workflow_version", decodeVersion, checkVersion, execute(m, inTx(setVersion))).Since(feature.WorkflowVersions).
			Audits(func(o versionOp) core.Act { return core.Act{Done: "set", Kind: "workflow", Name: string(o.typ)} }).
			Needs(func(o versionOp) []core.Right { return on(core.Control, o.typ) }),
		core.Op(ops.StartRun, "start_run", decodeStart, checkStart, execute(m, (*execution).startOp)).SinceFor(levelOfStart).Prefetches(prefetchStart).
			NeedsIn(func(v *core.View, o startOp) ([]core.Right, error) { return starts(v, &o, false) }),
		core.Op(ops.SignalRun, "signal_run", decodeSignalOp, checkSignalOp, execute(m, byID(core.Signal, (*execution).signal))).
			NeedsIn(func(v *core.View, o signalOp) ([]core.Right, error) { return onRun(core.Signal, v, o.target) }).
			NeedsAfter(signalsStarted[signalOp]),
		core.Op(ops.UpdateRun, "update_run", decodeUpdateOp, checkUpdate, execute(m, byID(core.Signal, (*execution).update))).
			NeedsIn(func(v *core.View, o updateOp) ([]core.Right, error) { return onRun(core.Signal, v, o.target) }).
			NeedsAfter(signalsStarted[updateOp]),
		core.Op(ops.CancelRun, "cancel_run", decodeNote, checkReason, execute(m, byID(core.Control, (*execution).cancel))).NeedsIn(controls),
		core.Op(ops.TerminateRun, "terminate_run", decodeNote, checkReason, execute(m, byID(core.Control, (*execution).terminate))).Spares().NeedsIn(controls),
		core.Op(ops.PauseRun, "pause_run", decodePause, checkPause, execute(m, byID(core.Control, (*execution).pause))).
			NeedsIn(func(v *core.View, o pauseOp) ([]core.Right, error) { return onRun(core.Control, v, o.target) }),
		core.Op(ops.RetryRun, "retry_run", decodeRetryPaused, checkRetryPaused, execute(m, byID(core.Control, (*execution).retry))).SinceFor(levelOfRetryPaused).
			NeedsIn(func(v *core.View, o retryPausedOp) ([]core.Right, error) { return controls(v, o.noteOp) }),
		core.Op(ops.RetryStep, "retry_step", decodeRetryStep, checkRetryStep, execute(m, byID(core.Control, (*execution).retryStep))).Since(feature.RetryNow).
			NeedsIn(func(v *core.View, o retryStepOp) ([]core.Right, error) { return onRun(core.Control, v, o.target) }),
		core.Op(ops.ResetRun, "reset_run", decodeReset, checkReset, execute(m, byID(core.Control, (*execution).reset))).SinceFor(levelOfReset).NeedsIn(rightsToReset),
		core.Op(ops.CompleteStep, "complete_step", decodeComplete, checkComplete, execute(m, byID(core.Control, (*execution).complete))).Since(feature.RepairRuns).
			NeedsIn(func(v *core.View, o completeOp) ([]core.Right, error) { return onRun(core.Control, v, o.target) }),
		core.Op(ops.DeleteRun, "delete_run", decodeNote, checkReason, execute(m, byID(core.Control, (*execution).deleteOp))).Spares().
			Audits(deletionOfRun).NeedsIn(controls),
		core.Op(ops.AdvanceRun, "advance_run", decodeAdvance, m.checkAdvanceOp, m.countedAdvance()).
			SinceFor(levelOfAdvance).
			NeedsIn(func(v *core.View, o advanceOp) ([]core.Right, error) { return rightsToAdvance(&m.delayer, v, o) }),
		core.Op(ops.SetQueue, "set_queue", decodeQueue, checkQueue, execute(m, inQueues((*permitTable).setQueue))).Since(feature.Queues).
			Audits(func(o queueOp) core.Act { return actOnQueue("set", o.name) }).
			Needs(func(o queueOp) []core.Right { return onQueue(core.Define, o.name) }),
		core.Op(ops.PauseQueue, "pause_queue", decodePauseQueue, checkPauseQueue, execute(m, inQueues((*permitTable).pauseQueue))).Since(feature.Queues).
			Audits(func(o pauseQueueOp) core.Act { return actOnQueue(core.PausedOrResumed(o.paused), o.name) }).
			Needs(func(o pauseQueueOp) []core.Right { return onQueue(core.Control, o.name) }),
		core.Op(ops.DeleteQueue, "delete_queue", decodePauseQueue, checkDeleteQueue, execute(m, inQueues((*permitTable).deleteQueue))).Since(feature.Queues).Spares().
			Audits(func(o pauseQueueOp) core.Act { return actOnQueue("deleted", o.name) }).
			Needs(func(o pauseQueueOp) []core.Right { return onQueue(core.Define, o.name) }),
		core.Op(ops.DismissForgottenFailures, "dismiss_forgotten_failures", decodeDismissForgotten, checkDismissForgotten, execute(m, inTx(dismissForgotten))).
			Since(feature.KeepFailures).Needs(func(o dismissForgottenOp) []core.Right { return on(core.Control, o.typ) }).
			Audits(func(o dismissForgottenOp) core.Act {
				return core.Act{Done: "dismissed", Kind: "workflow", Name: string(o.typ)}
			}),
		core.Op(ops.DismissRun, "dismiss_run", decodeNote, checkReason, execute(m, byID(core.Control, (*execution).dismiss))).Since(feature.ResolveFailures).NeedsIn(controls),
		core.Op(ops.StartBulkRepair, "start_bulk_repair", decodeStartBulk, checkBulk, execute(m, inTx(startBulk))).Since(feature.ResolveFailures).
			SinceFor(levelOfBulk).Needs(controlsBulk),
		core.Op(ops.StopBulkRepair, "stop_bulk_repair", decodeStopBulk, checkBulk, execute(m, inTx(stopBulk))).Since(feature.ResolveFailures).Spares().Needs(controlsBulk),

		// Any node's own, see queue_erase.go.
		core.Op(ops.EraseQueueKeys, "erase_queue_keys", decodeEraseKeys, nil, execute(m, inQueues((*permitTable).eraseKeys))).Since(feature.EraseQueueKeys).Spares(),

		// The leader's own.
		core.Op(ops.LoseRuns, "lose_runs", decodeLose, nil, execute(m, (*execution).lose)),
		core.Op(ops.Looked, "looked", decodeLooked, nil, execute(m, (*execution).looked)).Since(feature.AwaitAfter).SinceFor(levelOfLooked),
		core.Op(ops.ServeVersion, "serve_version", decodeVersion, nil, execute(m, inTx(serveVersion))).Since(feature.WorkflowVersions),
		core.Op(ops.MoveRuns, "move_runs", decodeMove, nil, execute(m, (*execution).moveRuns)).Since(feature.WorkflowVersions),
		core.Op(ops.AdvanceBulkRepair, "advance_bulk_repair", decodeBulkAdvance, nil, execute(m, inTx(advanceBulk))).Since(feature.ResolveFailures).SinceFor(levelOfBulkAdvance),
		core.Op(ops.SetRunRules, "set_run_rules", decodeSetRules, nil, execute(m, (*execution).setRules)).Since(feature.RunKeys),
	}
}

// execute returns the function that executes an operation within an execution.
func execute[T any](m *applier, do func(*execution, T) ([]byte, error)) func(*core.Tx, T) ([]byte, error) {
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

// inQueues adapts an operation on queues.
func inQueues[T any](do func(*permitTable, T) ([]byte, error)) func(*execution, T) ([]byte, error) {
	return func(x *execution, o T) ([]byte, error) { return do(&x.permits, o) }
}

func (x *execution) looked(o looked) ([]byte, error) { return x.waits.takeFinding(o) }

func (m *applier) countedAdvance() func(*core.Tx, advanceOp) ([]byte, error) {
	advance := execute(m, byID(core.Work, (*execution).advance))
	return func(tx *core.Tx, o advanceOp) ([]byte, error) {
		result, err := advance(tx, o)
		if err == nil {
			m.meter.advances.Add(1)
		}
		return result, err
	}
}

func levelOfDefinition(d definition) uint32 {
	if d.queueField != nil {
		return feature.Queues
	}
	return feature.First
}

func levelOfStart(o startOp) uint32 {
	if o.kept != nil {
		return feature.UnreadSignals
	}
	if o.cause != nil {
		return feature.RunKeys
	}
	if o.trace.given() {
		return feature.Traces
	}
	if o.priority != 0 {
		return feature.Queues
	}
	return feature.First
}

func levelOfAdvance(o advanceOp) uint32 {
	level := uint32(feature.First)
	switch {
	case len(o.unfinished) > 0:
		level = feature.KeepFailures
	case len(o.unread) > 0:
		level = feature.UnreadSignals
	case o.rules == replayrules.HashedIDs:
		level = feature.RunKeys
	case o.trace.given():
		level = feature.Traces
	case len(o.signals) > 0 || o.rules != 0 || o.strict:
		level = max(feature.AwaitedSignals, feature.ReplayRules)
	}
	for i := range o.records {
		level = max(level, levelOfRecord(&o.records[i]))
	}
	return level
}

// levelOfRecord ignores errors of decoding, since check refuses such a record.
func levelOfRecord(r *record) uint32 {
	var end endRun
	if r.do == doEnd {
		end, _ = decodeEnd(r.command)
	}
	if end.expected {
		return feature.KeepFailures
	}
	if bytes.Contains(r.calls, []byte(ids.ValuePrefix)) {
		return feature.ProtectedCalls
	}
	if r.calls != nil || string(r.kind) == workflows.KindIDsRecorded || string(r.kind) == workflows.KindInputChanged {
		return feature.RunKeys
	}
	switch r.do {
	case doAskPermit, doDropPermit:
		return feature.Queues
	case doSend:
		if c, _ := decodeSending(r.command); c.op == ops.StartRun {
			o, _ := decodeStart(c.body)
			return max(feature.RunsSend, levelOfStart(o))
		}
		return feature.RunsSend
	case doSendRequest:
		if c, _ := decodeSendRequest(r.command); !c.call.IsZero() {
			return feature.RunKeys
		}
	case doStartChild:
		c, _ := decodeStartChild(r.command)
		return levelOfStart(c.start)
	case doEnd:
		if end.next != nil {
			return levelOfStart(*end.next)
		}
	case doAwaitEvent:
		switch c, _ := decodeAwaitEvent(r.command); {
		case len(c.prefix) > 0:
			return feature.AwaitStreamPrefix
		case c.after > 0:
			return feature.AwaitAfter
		}
	}
	return feature.First
}

func levelOfReset(o resetOp) uint32 {
	if o.hasDecisions() {
		return feature.RepairRisks
	}
	if o.retry != nil || len(o.attributes)+len(o.spawns) > 0 {
		return feature.RetryContinues
	}
	if o.repairs() {
		return feature.RepairRuns
	}
	return feature.First
}

func (m *applier) checkAdvanceOp(o advanceOp) error {
	return refuses(o.id, m.checker().checkAdvance(o))
}

func checkSignalOp(o signalOp) error {
	if o.signal == nil {
		return invalid("signal: is missing")
	}
	return cmp.Or(checkTarget(o.target), checkSignal(o.signal))
}

func checkReason(o noteOp) error { return cmp.Or(checkTarget(o.target), checkNote("reason", o.note)) }

func checkPause(o pauseOp) error { return cmp.Or(checkTarget(o.target), checkNote("note", o.note)) }

func checkVersion(o versionOp) error {
	if o.highest != 0 {
		return invalid("decode operation: unknown field 3")
	}
	return checkType(o.typ)
}

// audit appends an audit event about a run or a workflow.
func audit(tx *core.Tx, done, kind, name string) error {
	return tx.AuditAct(core.Act{Done: done, Kind: kind, Name: name})
}
