package workflows

import (
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// The type asked holds the latest history record that started an operation. It is kept so that the operation can be
// started again after a reset.
type asked struct {
	kind string
	data []byte
	do   Command
	at   event.Revision // the record's revision; 0 if the record is new, or the operation needs none
}

// emitOpen records the start of an operation with machine.emit. It keeps the record, so that a reset can repeat it.
func (m *machine) emitOpen(o *op, kind string, data []byte, do Command) {
	if m.hold(o) {
		o.opened = asked{kind: kind, data: data, do: do}
		return
	}
	if m.reuseResult(o) {
		return
	}
	m.replay.compareWait(o, kind, data)
	o.opened = asked{kind, data, do, m.emit(kind, data, m.withIDs(o, do))}
}

// applyReset continues the run at the point where a reset has cut the history. The open operations belonged to the
// old run, so the worker asks the cluster for them again.
//
// Steps restart without their heartbeats, and that does not count as an attempt. At-most-once steps restart too,
// because the purpose of a reset is to repeat work.
//
// The children in reset.Children are not started again, because their results follow the reset.
//
// After a retry of the run, the worker asks for the operations in the same way, but the cluster continues
// the earlier work instead of starting it again. Steps keep their heartbeats.
func (m *machine) applyReset(cut event.Revision, reset *ResetRecord) {
	for _, seq := range slices.Sorted(maps.Keys(m.ops)) {
		o := m.ops[seq]
		if o == nil || o.done {
			continue // an earlier iteration of this loop has ended the operation
		}
		if o.awaitsRetry() || o.state == opHeld {
			continue
		}
		if !reset.Retry {
			o.heartbeat = nil
		}
		if o.kind == opStep && m.run.Rules >= replayrules.AllInputs {
			o.startTotalTimeout()
		}
		behind := o.opened.kind != "" && (o.opened.at == 0 || o.opened.at > cut)
		switch {
		case o.claims && (o.state == opAsked || !behind):
			// The step must wait in its queue again, because its permit or its place there belonged to the old run.
			o.leaveAsked(opBlocked)
			o.claims = false
			m.begin(o)
		case behind: // the operation was opened after the reset, so it belongs to the new run
		case o.kind == opChild && slices.Contains(reset.Children, o.seq):
		case o.kind == opStep && o.state == opBackoff:
			o.attempt++
			m.begin(o)
		case o.kind == opStep && o.state == opAsked && o.step.once():
			m.emitStarted(o)
		case o.kind == opRequest:
			if o.state == opBackoff {
				o.attempt++
				o.state = opAsked
			}
			m.send(o)
		case o.kind == opTimer, o.kind == opEvent, o.kind == opChild, o.kind == opSend:
			m.emitOpen(o, o.opened.kind, o.opened.data, o.opened.do)
			if o.kind == opChild && o.canceled {
				m.emitSeq(KindChildCanceled, o.seq, o.closing)
			}
		}
	}
	m.applyRetry()
	m.releaseAll(cut)
}
