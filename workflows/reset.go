package workflows

import (
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// asked is the latest record that opened an op. It is kept so that a reset can emit it again.
type asked struct {
	kind string
	data []byte
	do   Command
	at   event.Revision // the record's revision; 0 if the record is new, or the op needs none
}

// emitOpen is emit for a record that opens an op.
func (m *machine) emitOpen(o *op, kind string, data []byte, do Command) {
	o.opened = asked{kind, data, do, m.emit(kind, data, m.withIDs(o, do))}
}

// applyReset continues the run at the point where a reset has cut the history. The open ops belonged to the old
// run, so the machine asks for them again. Steps restart without their heartbeats, and that does not count as an
// attempt. At-most-once steps restart too, because the purpose of a reset is to repeat work.
//
// The children in reset.Children are not started again, because their results follow the reset.
//
// After a retry, the machine asks for the ops in the same way, but the cluster continues the earlier work instead
// of starting it again. Steps keep their heartbeats.
func (m *machine) applyReset(cut event.Revision, reset *ResetRecord) {
	for _, seq := range slices.Sorted(maps.Keys(m.ops)) {
		o := m.ops[seq]
		if o == nil || o.done {
			continue // an earlier iteration of this loop has ended the op
		}
		if o.awaitsRetry() {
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
			// The permit, or the place in the queue, belonged to the old run.
			o.leaveAsked(opBlocked)
			o.claims = false
			m.begin(o)
		case behind: // the op was opened after the reset, so it belongs to the new run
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
}
