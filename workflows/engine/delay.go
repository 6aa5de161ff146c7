package engine

import (
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
)

// A run that waits for its delay has done nothing yet. So nothing has to be cleaned up where it
// is canceled: it ends without its code.

// idle reports whether a run waits for its delay or its permit, and ends at once where it is canceled.
func (w *work) idle(r *run) bool {
	if r.queued() {
		return r.unbegun() // else it was reset, and its code has something to clean up
	}
	return r.is(flagDelayed) && w.tx.Feature() >= feature.CancelDelayedRuns
}

// cancelIdle cancels a run that waits for its delay.
func (w *work) cancelIdle(actor string, r *run, reason []byte) error {
	r.set(flagCanceling, true)
	why := failure(workflows.ErrorCanceled, string(reason))
	var data jsonwrite.Object
	if err := w.keepActor(r, canceledBy, actor); err != nil {
		return err
	}
	if err := w.recordAs(actor, r, workflows.KindCanceled, w.now(), data.JSON("error", why).Done(), nil); err != nil {
		return err
	}
	return w.end(r, endRun{status: statusCanceled, outcome: outcome{failure: why}})
}

// delayOf returns the time at which a run that waits for its delay begins, 0 for another.
func (w *work) delayOf(r *run) (due int64, err error) {
	if !w.idle(r) || r.queued() {
		return 0, nil
	}
	row, err := w.tx.Get(pairKey(kindTimer, r.number, 0))
	if err != nil {
		return 0, err
	}
	due, _, err = parseTimer(row)
	return due, err
}

// beginAt lets workers have a run from a time on; 0: now.
func (w *work) beginAt(r *run, due int64) error {
	if due == 0 {
		return w.begin(r)
	}
	r.set(flagDelayed, true)
	w.setOwnTimer(r, max(due-w.now(), 0), timerDelay)
	return nil
}
