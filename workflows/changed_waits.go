package workflows

import (
	"bytes"

	"github.com/edri-io/edri/internal/base/warnings"
)

// changedWait is a timer or a wait for an event whose arguments in a replay differ from the history. The cluster
// keeps waiting with the recorded arguments. Deploys may rely on that, so the run is not paused.
type changedWait struct {
	op              *op
	recorded, asked string
}

// compareWait remembers a wait whose data differs from the next record in the history.
func (r *replay) compareWait(o *op, kind string, data []byte) {
	// With the defaults of 0.7, a wait for an event has data, and is compared like any other call.
	if o.kind != opTimer && o.kind != opEvent || o.data != nil || len(r.expected) == 0 {
		return
	}
	if was := r.expected[0].data; !bytes.Equal(was, data) && r.recorded(kind, o.seq) {
		r.changedWaits = append(r.changedWaits, changedWait{o, string(was), string(data)})
	}
}

// warnOfChangedWait logs the first changed wait that is still open after a replay.
func (r *live) warnOfChangedWait() {
	for _, wait := range r.m.replay.changedWaits {
		if !wait.op.done && r.m.halt == nil {
			r.h.cfg.reporter().Warn(warnings.ChangedWait, "the workflow's code has changed a wait that has begun; the run keeps the recorded duration or match",
				"run", r.run.ID, "workflow", r.run.Type, "recorded", wait.recorded, "asked", wait.asked)
			break
		}
	}
	r.m.replay.changedWaits = nil
}
