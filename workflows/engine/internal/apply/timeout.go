package apply

import (
	"bytes"
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// A timeout stops a run at once, unless the run's first commit has stored a grace period. Such a run is canceled, so
// that its code can compensate, and is stopped only if it outlasts the grace period too.
//
//	running ─ timeout ─▶ overdue ─ its code fails, or the grace period ends ─▶ timed out
//
// A restore can bring an overdue run back long after its grace period. So a grace period that began in another epoch
// is followed by a new one.
//
// A run compensates only after its children have ended. If a failure has paused one of them, stopping the run would
// lose its compensations. So a run that owes some waits for that child's repair, and then gets a new grace period.

const (
	// pausedChildCheck is how often an overdue run checks whether its paused child has been repaired.
	pausedChildCheck = int64(time.Minute)
	// maxPausedChildWait limits that wait, because the run keeps its id and its queue's permit meanwhile.
	maxPausedChildWait = int64(24 * time.Hour)
)

// takeGracePeriod stores the grace period that a worker has sent. Only a run with a timeout needs it.
func takeGracePeriod(tx *core.Tx, r *rows.Run, period int64) error {
	if period == 0 || !r.Is(rows.FlagTimed) {
		return nil
	}
	d, err := rows.ReadDetails(tx, r.Number)
	if err != nil {
		return err
	}
	d.GracePeriod = period
	tx.Put(rows.NumberKey(rows.KindDetails, r.Number), d.Append(nil))
	return nil
}

// timeOut is called when a run's timeout or its grace period has expired.
func (x *execution) timeOut(r *rows.Run) error {
	if r == nil || r.Status != rows.StatusRunning {
		return fmt.Errorf("%w: timeout of a run that has ended", rows.ErrCorrupt)
	}
	x.timers.OwnFired(r)
	d, err := rows.ReadDetails(x.tx, r.Number)
	if err != nil {
		return err
	}
	held, err := x.runs.waitsForRepair(r, &d)
	if err != nil {
		return err
	}
	if held {
		d.GraceEpoch = nil
		x.tx.Put(rows.NumberKey(rows.KindDetails, r.Number), d.Append(nil))
		x.timers.SetOwn(r, pausedChildCheck, runtimers.Timeout)
		return nil
	}
	epoch := x.tx.Epoch()
	graceIsOver := r.Marked(rows.MarkOverdue) && bytes.Equal(d.GraceEpoch, epoch[:])
	if d.GracePeriod == 0 || r.Unbegun() || graceIsOver {
		return x.end(r, stopped(rows.StatusTimedOut, history.TookTooLong))
	}
	d.GraceEpoch = epoch[:]
	if !r.Marked(rows.MarkOverdue) {
		// FlagCanceling stays as it is, because repairs read it as a decision of a person or a parent.
		r.Marks |= rows.MarkOverdue
		d.OverdueSince = rows.Now(x.tx)
		if err := rows.ReleaseAll(x.tx, r); err != nil { // as for a cancel
			return err
		}
		var data jsonwrite.Object
		rows.Deliver(x.tx, r, run.KindCancelRequested, data.String("reason", history.TookTooLong).JSON("timed_out", []byte("true")).Done())
	}
	x.tx.Put(rows.NumberKey(rows.KindDetails, r.Number), d.Append(nil))
	x.timers.SetOwn(r, d.GracePeriod, runtimers.Timeout)
	return nil
}

// waitsForRepair reports whether an overdue run stays open, because a paused child keeps it from compensating.
func (cache *runCache) waitsForRepair(r *rows.Run, d *rows.Details) (bool, error) {
	if !r.Marked(rows.MarkOverdue) || r.Is(rows.FlagPaused) || rows.Now(cache.tx)-d.OverdueSince >= maxPausedChildWait {
		return false, nil
	}
	left, err := failures.UnfinishedOf(cache.tx, r)
	if err != nil || len(left.Only(unfinished.CompensationOwed)) == 0 {
		return false, err
	}
	return cache.hasPausedDescendant(r)
}

// hasPausedDescendant reports whether a failure has paused a descendant that r's cancellation reaches. It reads at most
// limits.MaxOpen descendants, the nearest first.
func (cache *runCache) hasPausedDescendant(r *rows.Run) (bool, error) {
	parents := []*rows.Run{r}
	for left := limits.MaxOpen; len(parents) > 0 && left > 0; parents = parents[1:] {
		lo, hi := rows.PairsOf(rows.KindChild, parents[0].Number)
		keys, err := rows.KeysIn(cache.tx, lo, hi, left)
		if err != nil {
			return false, err
		}
		left -= len(keys)
		for _, key := range keys {
			child, onClose, err := cache.openChild(parents[0], rows.LastNumber(key))
			switch {
			case err != nil:
				return false, err
			case child == nil, !runop.CancelsOnClose(onClose):
			case child.Is(rows.FlagBlocked):
				return true, nil
			default:
				parents = append(parents, child)
			}
		}
	}
	return false, nil
}

// endOverdue ends a run whose code has failed in the grace period. The history gets the event timed_out instead of the
// worker's event, so that the last event of every run names its status.
func (x *execution) endOverdue(r *rows.Run, c runop.EndRun, o *runop.Record) error {
	var data jsonwrite.Object
	data.String("reason", history.TookTooLong).JSON("compensated", jsonread.Member(o.Data, "compensated").Raw)
	if err := record(x.tx, r, run.KindTimedOut, o.Time, data.Done()); err != nil {
		return err
	}
	failures.NoteCompensated(x.tx, r, c.Status, o.Data)
	c.Status, c.Outcome = rows.StatusTimedOut, stopped(rows.StatusTimedOut, history.TookTooLong).Outcome
	return x.end(r, c)
}

// passedDeadline returns the time at which the run that continues r must time out. It returns 0 if r does not continue
// as new, or if the next run's timeout starts again.
func passedDeadline(tx *core.Tx, r *rows.Run, c runop.EndRun) (due int64, err error) {
	if c.Status != rows.StatusContinued || !r.Is(rows.FlagTimed) {
		return 0, nil
	}
	if r.Marked(rows.MarkOverdue) {
		return rows.Now(tx), nil
	}
	d, err := rows.ReadDetails(tx, r.Number)
	if d.GracePeriod == 0 || err != nil {
		return 0, err
	}
	row, err := tx.Get(rows.PairKey(rows.KindTimer, r.Number, 0))
	if err != nil {
		return 0, err
	}
	due, _, err = rows.ParseTimer(row)
	return due, err
}

// carryDeadline moves the timeout of a run that has just continued another run to the given time, unless that is 0.
// Details.Timeout keeps the full time, because a retry or reset starts the timeout again.
func (x *execution) carryDeadline(next *rows.Run, due int64) error {
	left := due - rows.Now(x.tx)
	switch {
	case due == 0:
		return nil
	case left <= 0:
		return x.end(next, stopped(rows.StatusTimedOut, history.TookTooLong))
	case next.Is(rows.FlagDelayed): // The workflow has got a queue, and the time in a queue does not count.
		return nil
	}
	if err := x.timers.CancelOwn(next); err != nil {
		return err
	}
	x.timers.SetOwn(next, left, runtimers.Timeout)
	return nil
}
