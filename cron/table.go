package cron

import (
	"bytes"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
)

// StateMachine returns the machine with its table of operations.
func (m *Machine) StateMachine() core.StateMachine {
	return core.StateMachine{Name: machineName, Unreached: unreached, Restored: markRestored, Ops: []core.Row{
		core.Op(ops.CreateSchedule, "create_schedule", kept(decodeCreate), m.checkCreate, m.create).
			NeedsIn(func(v *core.View, o createOp) ([]core.Right, error) { return m.defines(v, o.name, o.spec), nil }),
		core.Op(ops.UpdateSchedule, "update_schedule", kept(decodeUpdate), m.checkUpdate, m.update).
			SinceFor(levelOfUpdate).NeedsIn(m.redefines),
		core.Op(ops.DeleteSchedule, "delete_schedule", kept(decodeName), checkName, m.delete).Spares().
			Audits(func(name []byte) core.Act { return act("deleted", name) }).
			Needs(func(name []byte) []core.Right { return on(core.Define, name) }),
		core.Op(ops.PauseSchedule, "pause_schedule", kept(decodePause), checkPause, m.pause).Spares().
			Audits(func(o pauseOp) core.Act { return act(core.PausedOrResumed(o.paused), o.name) }).
			Needs(func(o pauseOp) []core.Right { return on(core.Control, o.name) }),
		core.Op(ops.TriggerSchedule, "trigger_schedule", kept(decodeName), checkName, m.trigger).
			Audits(func(name []byte) core.Act { return act("triggered", name) }).
			Needs(func(name []byte) []core.Right { return on(core.Control, name) }),
		core.Op(ops.BackfillSchedule, "backfill_schedule", kept(decodeBackfill), checkBackfill, m.backfill).
			Audits(func(o backfillOp) core.Act { return act("backfilled", o.name) }).
			Needs(func(o backfillOp) []core.Right { return on(core.Control, o.name) }),
		core.Op(ops.StopBackfill, "stop_backfill", kept(decodeStop), checkStop, m.stopBackfill).Spares().
			Audits(func(o stopOp) core.Act { return act("stopped", o.name) }).
			Needs(func(o stopOp) []core.Right { return on(core.Control, o.name) }),
		core.Op(ops.AppendLater, "append_later", kept(decodeLater), m.checkLater, m.appendLater).
			Needs(func(o laterOp) []core.Right { return core.Appends(o.stream, o.event) }),
		core.Op(ops.CancelLater, "cancel_later", kept(decodeCancel), checkCancel, m.cancelLater).Spares().
			NeedsIn(cancelsLater),

		// The leader's own, see ops_leader.go.
		core.Op(ops.AdvanceSchedules, "advance_schedules", kept(decodeAdvances), nil, m.advanceAll),
	}}
}

// kept returns a decoder of a copy, so that parts of the result may be kept.
func kept[T any](decode func([]byte) (T, error)) func([]byte) (T, error) {
	return func(b []byte) (T, error) { return decode(bytes.Clone(b)) }
}

func (m *Machine) checkUpdate(o updateOp) error { return m.checkNamed(o.name, o.spec) }

func levelOfUpdate(o updateOp) uint32 {
	if o.limitInAll {
		return feature.LimitsInAll
	}
	return feature.First
}

func checkStop(o stopOp) error { return checkName(o.name) }

func act(done string, name []byte) core.Act {
	return core.Act{Done: done, Kind: "schedule", Name: string(name)}
}
