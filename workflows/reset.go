package workflows

import (
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// asked is the last record by which an op was asked for, to ask for it once more.
type asked struct {
	kind string
	data []byte
	do   Command
	at   event.Revision // where that is recorded; 0: it is new, or nothing is to be recorded
}

// emitOpen is emit for a record that opens an op.
func (m *machine) emitOpen(o *op, kind string, data []byte, do Command) {
	o.opened = asked{kind, data, do, m.emit(kind, data, m.withIDs(o, do))}
}

// applyReset goes on where a reset cut the history: the ops that the code waited for at that
// point were the earlier run's, and are asked for again. Steps run again, as after a worker that
// was lost, but without counting an attempt, and from their beginning: their heartbeats were the
// earlier run's too. So do those that run at most once: the reset was meant to repeat them.
//
// Children whose ends follow are not asked for again.
//
// A retry asks again in the same way, and the cluster lets the earlier work go on instead. Steps keep their heartbeats.
func (m *machine) applyReset(cut event.Revision, reset *ResetRecord) {
	for _, seq := range slices.Sorted(maps.Keys(m.ops)) {
		o := m.ops[seq]
		if o == nil || o.done {
			continue // by an op before it in this loop
		}
		if o.awaitsRetry() {
			continue
		}
		if !reset.Retry {
			o.heartbeat = nil
		}
		if o.kind == opStep && m.run.Rules >= replayrules.AllInputs {
			o.limit()
		}
		behind := o.opened.kind != "" && (o.opened.at == 0 || o.opened.at > cut)
		switch {
		case o.claims && (o.state == opAsked || !behind): // the permit, or the place in the queue, was the earlier run's
			o.leaveAsked(opBlocked)
			o.claims = false
			m.begin(o)
		case behind: // it is this run's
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
