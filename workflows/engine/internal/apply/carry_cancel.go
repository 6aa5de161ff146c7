package apply

import (
	"cmp"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// When a run continues as new, its cancel or pause must pass to the next run. Otherwise the cluster could acknowledge a
// cancel or pause just at that moment, and then lose it.

const canceledBefore = "the run before it was asked to end"

// carryCancel passes a request to cancel r to the run that replaces r (continue-as-new).
//
// If two runs in a row see the request and still start a successor, the code evidently ignores cancellation. The
// cluster then ends the third run without calling its code.
func (x *execution) carryCancel(r, next *rows.Run) error {
	if !r.Is(rows.FlagCanceling) && !next.Is(rows.FlagCanceling) {
		return nil
	}
	d, err := rows.ReadDetails(x.tx, r.Number)
	switch {
	case err != nil:
		return err
	case next.Is(rows.FlagCanceling): // r never read the cancel request, so the new run already has it.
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

// carryPause passes a person's pause from run r to the new run that continues r.
func (ps pauser) carryPause(r, next *rows.Run) error {
	if ps.tx.Feature() < feature.CancelChains {
		return nil
	}
	d, err := rows.ReadDetails(ps.tx, r.Number)
	if err != nil {
		return err
	}
	return cmp.Or(keepActor(ps.tx, next, pausedBy, d.PausedBy), ps.setPausedAs(d.PausedBy, next, run.KindPaused, true, d.Note, nil))
}
