package engine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
)

// A run that waits for its delay has done nothing yet. So nothing has to be cleaned up where it
// is canceled: it ends without its code.

// isIdle reports whether a run waits for its delay or its permit, and ends at once where it is canceled.
func isIdle(tx *core.Tx, r *run) bool {
	if r.queued() {
		return r.unbegun() // else it was reset, and its code has something to clean up
	}
	return r.is(flagDelayed) && tx.Feature() >= feature.CancelDelayedRuns
}

// cancelIdle cancels a run that waits for its delay.
func (x *execution) cancelIdle(actor string, r *run, reason []byte) error {
	r.set(flagCanceling, true)
	why := failure(workflows.ErrorCanceled, string(reason))
	var data jsonwrite.Object
	if err := keepActor(x.tx, r, canceledBy, actor); err != nil {
		return err
	}
	if err := x.recordAs(actor, r, workflows.KindCanceled, entryTime(x.tx), data.JSON("error", why).Done(), nil); err != nil {
		return err
	}
	return x.end(r, endRun{status: statusCanceled, outcome: outcome{failure: why}})
}

// delayOf returns the time at which a run that waits for its delay begins, 0 for another.
func delayOf(tx *core.Tx, r *run) (due int64, err error) {
	if !isIdle(tx, r) || r.queued() {
		return 0, nil
	}
	row, err := tx.Get(pairKey(kindTimer, r.number, 0))
	if err != nil {
		return 0, err
	}
	due, _, err = parseTimer(row)
	return due, err
}

// beginAt lets workers have a run from a time on; 0: now.
func (x *execution) beginAt(r *run, due int64) error {
	if due == 0 {
		return x.begin(r)
	}
	r.set(flagDelayed, true)
	x.timers.setOwnTimer(r, max(due-entryTime(x.tx), 0), timerDelay)
	return nil
}
