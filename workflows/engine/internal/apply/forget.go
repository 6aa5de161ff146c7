package apply

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/calls"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/retention"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// This file deletes ended runs when their retention is over. The code calls this "forgetting" a run.

// forgetter keeps ended runs for their time, and then deletes them.
type forgetter struct {
	tx      *core.Tx
	runs    *runCache
	timers  *runtimers.Timers
	calls   *calls.Table
	expired func(*rows.Run, rows.Outcome) // see Machine.Expired
	idFreed func(*core.Tx, string) error  // see Machine.IDFreed
}

func (x *execution) forgetter() forgetter {
	return forgetter{x.tx, &x.runs, &x.timers, &x.calls, x.m.Expired, x.m.IDFreed}
}

// keepEnded starts the retention period of an ended run, and enforces the workflow's limit on ended runs.
func (fg forgetter) keepEnded(r *rows.Run) error {
	d, _, err := definitions.Read(fg.tx, r.Type)
	if err != nil {
		return err
	}
	fg.timers.SetOwn(r, d.Keep(), runtimers.Forget)
	fg.tx.Put(rows.EndedKey(r), []byte{rows.Version})
	n, err := endedCount(fg.tx, r.Type)
	if err != nil {
		return err
	}
	n++
	putEndedCount(fg.tx, r.Type, n)
	// Delete up to 10 old runs for each run that ends, so that a lowered limit is reached.
	for range 10 {
		if d.RetentionCount == 0 || n <= d.RetentionCount {
			break
		}
		oldest, err := rows.KeysIn(fg.tx, rows.NameKey(rows.KindEnded, append(rows.Clone(r.Type), 0)), rows.TextEnd(rows.KindEnded, r.Type), 1)
		if err != nil || len(oldest) == 0 || rows.LastNumber(oldest[0]) == r.Number {
			return err
		}
		old, err := fg.runs.Run(rows.LastNumber(oldest[0]))
		if err != nil {
			return err
		}
		if old == nil {
			return fmt.Errorf("%w: there is no run %d, which has ended", rows.ErrCorrupt, rows.LastNumber(oldest[0]))
		}
		if err := fg.forgetByRetention(old); err != nil {
			return err
		}
		n--
	}
	return nil
}

// deleteOp executes the operation delete_run.
func (fg forgetter) deleteOp(o runop.WithNote) ([]byte, error) {
	r, err := fg.runs.find(o.Target)
	if err != nil {
		return nil, err
	}
	if r.Status == rows.StatusRunning {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s has not ended: terminate it first", r.Name())
	}
	return changed(r), fg.forget(r)
}

// expire deletes a run whose retention period is over. If the retention was raised after the run ended, it sets
// the timer again instead.
func (fg forgetter) expire(r *rows.Run) error {
	if r == nil {
		return fmt.Errorf("%w: a run is to be forgotten that there is not", rows.ErrCorrupt)
	}
	fg.timers.OwnFired(r)
	if fg.tx.Feature() >= feature.KeepFailures {
		d, _, err := definitions.Read(fg.tx, r.Type)
		if err != nil {
			return err
		}
		if until := rows.Later(r.Ended, d.Keep()); until > max(fg.tx.Stamp(), rows.Now(fg.tx)) {
			fg.timers.SetOwn(r, until-rows.Now(fg.tx), runtimers.Forget)
			return nil
		}
	}
	return fg.forgetByRetention(r)
}

// forget deletes the rows of an ended run. The leader purges its history later (../retention/deleted.go).
func (fg forgetter) forget(r *rows.Run) error {
	if err := fg.timers.CancelOwn(r); err != nil {
		return err
	}
	if err := fg.calls.Release(r); err != nil {
		return err
	}
	if err := cmp.Or(unread.Forget(fg.tx, r), waits.ForgetBacklog(fg.tx, r), failures.ForgetCompensated(fg.tx, r)); err != nil {
		return err
	}
	lo, hi := rows.PairsOf(rows.KindUpdate, r.Number)
	for r.Is(rows.FlagUpdated) {
		keys, err := rows.KeysIn(fg.tx, lo, hi, limits.MaxClosed)
		if err != nil {
			return err
		}
		for _, key := range keys {
			fg.tx.Delete(key)
			if err := forgetAnswered(fg.tx, r, key[len(lo):]); err != nil {
				return err
			}
		}
		if len(keys) < limits.MaxClosed {
			break
		}
	}
	d, err := rows.ReadDetails(fg.tx, r.Number)
	if err != nil {
		return err
	}
	rows.UnindexRun(fg.tx, r, d.Attributes)
	failures.DropUnfinished(fg.tx, r)
	last, err := rows.LatestRun(fg.tx, r.ID)
	if err != nil {
		return err
	}
	if last == r.Number {
		if err := fg.restorePreviousRun(r); err != nil {
			return err
		}
	} else {
		fg.tx.Delete(rows.TextKey(rows.KindOlder, r.ID, r.Number))
	}
	n, err := endedCount(fg.tx, r.Type)
	if err != nil {
		return err
	}
	if n == 0 {
		return fmt.Errorf("%w: no run of %s has ended", rows.ErrCorrupt, r.Type)
	}
	putEndedCount(fg.tx, r.Type, n-1)
	if r.Marked(rows.MarkOldChain) {
		fg.tx.Delete(rows.NumberKey(rows.KindOldChain, r.Number))
	}
	fg.tx.Delete(rows.EndedKey(r))
	fg.tx.Delete(rows.NumberKey(rows.KindDetails, r.Number))
	fg.tx.Delete(rows.NumberKey(rows.KindOutcome, r.Number))
	fg.tx.Delete(rows.NumberKey(rows.KindRun, r.Number))
	fg.tx.Unpin(r.Pin, rows.NumberKey(rows.KindRun, r.Number))
	if fg.expired == nil { // a cluster for tests has no sweep
		if err := retention.LeaveData(fg.tx, r); err != nil {
			return err
		}
	}
	fg.tx.Note(note.Forgotten{Number: r.Number, Type: string(r.Type), Was: r.Counted})
	r.Dirty = false
	return nil
}

// restorePreviousRun makes the previous run with r's id the latest run of that id. If there is none, it deletes the
// id's row.
func (fg forgetter) restorePreviousRun(r *rows.Run) error {
	tx := fg.tx
	it := tx.Scan(rows.TextKey(rows.KindOlder, r.ID, 0), rows.TextEnd(rows.KindOlder, r.ID), true)
	before := uint64(0)
	if it.Next() {
		before = rows.LastNumber(it.Key())
	}
	it.Close()
	if err := it.Err(); err != nil {
		return err
	}
	if before == 0 {
		tx.Delete(rows.NameKey(rows.KindID, r.ID))
		if fg.idFreed == nil {
			return nil
		}
		return fg.idFreed(tx, string(r.ID))
	}
	tx.Delete(rows.TextKey(rows.KindOlder, r.ID, before))
	tx.Note(note.Latest{Number: before, Is: true})
	tx.Put(rows.NameKey(rows.KindID, r.ID), binary.BigEndian.AppendUint64(nil, before))
	return nil
}
