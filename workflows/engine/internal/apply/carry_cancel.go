package apply

import (
	"cmp"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A cancel or a pause is meant for a chain. It may be acknowledged while the run's worker continues as new.

const canceledBefore = "the run before it was asked to end"

// carryCancel cancels the run that continues a canceled run. If that run has seen the cancel and continues
// too, the code ignores cancels, and the third run ends without it.
func (x *execution) carryCancel(r, next *rows.Run) error {
	if !r.Is(rows.FlagCanceling) && !next.Is(rows.FlagCanceling) {
		return nil
	}
	d, err := rows.ReadDetails(x.tx, r.Number)
	switch {
	case err != nil:
		return err
	case next.Is(rows.FlagCanceling): // r has not seen it, and the entry has moved
		if isIdle(x.tx, next) {
			return x.cancelIdle(d.CanceledBy, next, []byte(canceledBefore))
		}
		return keepActor(x.tx, next, canceledBy, d.CanceledBy)
	case x.tx.Feature() < feature.CancelChains:
		return nil
	case r.Marked(rows.MarkCancelCarried):
		return x.cancelIdle(d.CanceledBy, next, []byte(canceledBefore))
	}
	next.Marks |= rows.MarkCancelCarried
	return x.cancelAs(d.CanceledBy, next, []byte(canceledBefore))
}

// carryPause pauses the run that continues a run that a person has paused.
func (x *execution) carryPause(r, next *rows.Run) error {
	if x.tx.Feature() < feature.CancelChains {
		return nil
	}
	d, err := rows.ReadDetails(x.tx, r.Number)
	if err != nil {
		return err
	}
	return cmp.Or(keepActor(x.tx, next, pausedBy, d.PausedBy), x.setPausedAs(d.PausedBy, next, workflows.KindPaused, true, d.Note, nil))
}
