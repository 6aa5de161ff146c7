package engine

import (
	"cmp"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
)

// A cancel or a pause is meant for a chain. It may be acknowledged while the run's worker continues as new.

const canceledBefore = "the run before it was asked to end"

// carryCancel cancels the run that continues a canceled run. If that run has seen the cancel and continues
// too, the code ignores cancels, and the third run ends without it.
func (x *execution) carryCancel(r, next *run) error {
	if !r.is(flagCanceling) && !next.is(flagCanceling) {
		return nil
	}
	d, err := readDetails(x.tx, r.number)
	switch {
	case err != nil:
		return err
	case next.is(flagCanceling): // r has not seen it, and the entry has moved
		if isIdle(x.tx, next) {
			return x.cancelIdle(d.canceledBy, next, []byte(canceledBefore))
		}
		return keepActor(x.tx, next, canceledBy, d.canceledBy)
	case x.tx.Feature() < feature.CancelChains:
		return nil
	case r.marked(markCancelCarried):
		return x.cancelIdle(d.canceledBy, next, []byte(canceledBefore))
	}
	next.marks |= markCancelCarried
	return x.cancelAs(d.canceledBy, next, []byte(canceledBefore))
}

// carryPause pauses the run that continues a run that a person has paused.
func (x *execution) carryPause(r, next *run) error {
	if x.tx.Feature() < feature.CancelChains {
		return nil
	}
	d, err := readDetails(x.tx, r.number)
	if err != nil {
		return err
	}
	return cmp.Or(keepActor(x.tx, next, pausedBy, d.pausedBy), x.setPausedAs(d.pausedBy, next, workflows.KindPaused, true, d.note, nil))
}
