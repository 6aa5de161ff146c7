package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// A run that waits for its start delay has done nothing yet, so it needs no cleanup. A cancel ends it without calling
// its code.

// isIdle reports whether a run has not begun, because it waits for its start delay or in a queue. A cancel can end such
// a run at once.
func isIdle(tx *core.Tx, r *rows.Run) bool {
	if r.Queued() {
		return r.Unbegun() // A run that was reset may be queued again, and then has work to clean up.
	}
	return r.Is(rows.FlagDelayed) && tx.Feature() >= feature.CancelDelayedRuns
}

// cancelIdle ends a run as canceled, without calling its code.
func (x *execution) cancelIdle(actor string, r *rows.Run, reason []byte) error {
	r.Set(rows.FlagCanceling, true)
	why := history.Failure(run.ErrorCanceled, string(reason))
	var data jsonwrite.Object
	if err := keepActor(x.tx, r, canceledBy, actor); err != nil {
		return err
	}
	if err := recordAs(x.tx, actor, r, run.KindCanceled, rows.Now(x.tx), data.JSON("error", why).Done(), nil); err != nil {
		return err
	}
	return x.end(r, runop.EndRun{Status: rows.StatusCanceled, Outcome: rows.Outcome{Failure: why}})
}

// delayOf returns the time at which a delayed run begins, or 0 if the run is not delayed.
func delayOf(tx *core.Tx, r *rows.Run) (due int64, err error) {
	if !isIdle(tx, r) || r.Queued() {
		return 0, nil
	}
	row, err := tx.Get(rows.PairKey(rows.KindTimer, r.Number, 0))
	if err != nil {
		return 0, err
	}
	due, _, err = rows.ParseTimer(row)
	return due, err
}

// beginAt makes a run available to workers at the given time, or at once if that time is 0.
func (x *execution) beginAt(r *rows.Run, due int64) error {
	if due == 0 {
		return x.begin(r)
	}
	r.Set(rows.FlagDelayed, true)
	x.timers.SetOwn(r, max(due-rows.Now(x.tx), 0), runtimers.Delay)
	return nil
}
