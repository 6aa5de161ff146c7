package engine

import (
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
)

// A cancel or a pause is meant for a chain. It may be acknowledged while the run's worker continues as new.

const canceledBefore = "the run before it was asked to end"

// carryCancel cancels the run that continues a canceled run. If that run has seen the cancel and continues
// too, the code ignores cancels, and the third run ends without it.
func (w *work) carryCancel(r, next *run) error {
	if !r.is(flagCanceling) && !next.is(flagCanceling) {
		return nil
	}
	d, err := w.details(r.number)
	switch {
	case err != nil:
		return err
	case next.is(flagCanceling): // r has not seen it, and the entry has moved
		if w.idle(next) {
			return w.cancelIdle(d.canceledBy, next, []byte(canceledBefore))
		}
		return w.keepActor(next, canceledBy, d.canceledBy)
	case w.tx.Feature() < feature.CancelChains:
		return nil
	case r.marked(markCancelCarried):
		return w.cancelIdle(d.canceledBy, next, []byte(canceledBefore))
	}
	next.marks |= markCancelCarried
	return w.cancelAs(d.canceledBy, next, []byte(canceledBefore))
}

// carryPause pauses the run that continues a run that a person has paused.
func (w *work) carryPause(r, next *run) error {
	if w.tx.Feature() < feature.CancelChains {
		return nil
	}
	d, err := w.details(r.number)
	if err != nil {
		return err
	}
	return first(w.keepActor(next, pausedBy, d.pausedBy), w.setPausedAs(d.pausedBy, next, workflows.KindPaused, true, d.note, nil))
}
