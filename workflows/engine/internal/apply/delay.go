package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// A run that waits for its delay has done nothing yet. So nothing has to be cleaned up where it
// is canceled: it ends without its code.

// isIdle reports whether a run waits for its delay or its permit, and ends at once where it is canceled.
func isIdle(tx *core.Tx, r *rows.Run) bool {
	if r.Queued() {
		return r.Unbegun() // else it was reset, and its code has something to clean up
	}
	return r.Is(rows.FlagDelayed) && tx.Feature() >= feature.CancelDelayedRuns
}

// cancelIdle cancels a run that waits for its delay.
func (x *execution) cancelIdle(actor string, r *rows.Run, reason []byte) error {
	r.Set(rows.FlagCanceling, true)
	why := history.Failure(workflows.ErrorCanceled, string(reason))
	var data jsonwrite.Object
	if err := keepActor(x.tx, r, canceledBy, actor); err != nil {
		return err
	}
	if err := x.recordAs(actor, r, workflows.KindCanceled, rows.Now(x.tx), data.JSON("error", why).Done(), nil); err != nil {
		return err
	}
	return x.end(r, runop.EndRun{Status: rows.StatusCanceled, Outcome: rows.Outcome{Failure: why}})
}

// delayOf returns the time at which a run that waits for its delay begins, 0 for another.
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

// beginAt lets workers have a run from a time on; 0: now.
func (x *execution) beginAt(r *rows.Run, due int64) error {
	if due == 0 {
		return x.begin(r)
	}
	r.Set(rows.FlagDelayed, true)
	x.timers.SetOwn(r, max(due-rows.Now(x.tx), 0), runtimers.Delay)
	return nil
}
