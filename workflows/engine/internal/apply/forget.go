package apply

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// This file deletes ended runs when their retention is over. The code calls this "forgetting" a run.

// keepEnded starts the retention period of an ended run, and enforces the workflow's limit on ended runs.
func (x *execution) keepEnded(r *rows.Run) error {
	d, _, err := definitions.Read(x.tx, r.Type)
	if err != nil {
		return err
	}
	x.timers.SetOwn(r, d.Keep(), runtimers.Forget)
	x.tx.Put(rows.EndedKey(r), []byte{rows.Version})
	n, err := endedCount(x.tx, r.Type)
	if err != nil {
		return err
	}
	n++
	putEndedCount(x.tx, r.Type, n)
	// Delete up to 10 old runs for each run that ends, so that a lowered limit is reached.
	for range 10 {
		if d.RetentionCount == 0 || n <= d.RetentionCount {
			break
		}
		oldest, err := rows.KeysIn(x.tx, rows.NameKey(rows.KindEnded, append(rows.Clone(r.Type), 0)), rows.TextEnd(rows.KindEnded, r.Type), 1)
		if err != nil || len(oldest) == 0 || rows.LastNumber(oldest[0]) == r.Number {
			return err
		}
		old, err := x.Run(rows.LastNumber(oldest[0]))
		if err != nil {
			return err
		}
		if old == nil {
			return fmt.Errorf("%w: there is no run %d, which has ended", rows.ErrCorrupt, rows.LastNumber(oldest[0]))
		}
		if err := x.forgetByRetention(old); err != nil {
			return err
		}
		n--
	}
	return nil
}

// deleteOp executes the operation delete_run.
func (x *execution) deleteOp(o runop.WithNote) ([]byte, error) {
	r, err := x.find(o.Target)
	if err != nil {
		return nil, err
	}
	if r.Status == rows.StatusRunning {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s has not ended: terminate it first", r.Name())
	}
	return changed(r), x.forget(r)
}

// expire deletes a run whose retention period is over. If the retention was raised after the run ended, it sets
// the timer again instead.
func (x *execution) expire(r *rows.Run) error {
	if r == nil {
		return fmt.Errorf("%w: a run is to be forgotten that there is not", rows.ErrCorrupt)
	}
	x.timers.OwnFired(r)
	if x.tx.Feature() >= feature.KeepFailures {
		d, _, err := definitions.Read(x.tx, r.Type)
		if err != nil {
			return err
		}
		if until := rows.Later(r.Ended, d.Keep()); until > max(x.tx.Stamp(), rows.Now(x.tx)) {
			x.timers.SetOwn(r, until-rows.Now(x.tx), runtimers.Forget)
			return nil
		}
	}
	return x.forgetByRetention(r)
}

// forget deletes the rows of an ended run. The history stays in the journal, but this run no longer protects it from
// retention.
func (x *execution) forget(r *rows.Run) error {
	if err := x.timers.CancelOwn(r); err != nil {
		return err
	}
	if err := x.calls.Release(r); err != nil {
		return err
	}
	if err := cmp.Or(unread.Forget(x.tx, r), waits.ForgetBacklog(x.tx, r), failures.ForgetCompensated(x.tx, r)); err != nil {
		return err
	}
	lo, hi := rows.PairsOf(rows.KindUpdate, r.Number)
	for r.Is(rows.FlagUpdated) {
		keys, err := rows.KeysIn(x.tx, lo, hi, limits.MaxClosed)
		if err != nil {
			return err
		}
		for _, key := range keys {
			x.tx.Delete(key)
			if err := forgetAnswered(x.tx, r, key[len(lo):]); err != nil {
				return err
			}
		}
		if len(keys) < limits.MaxClosed {
			break
		}
	}
	d, err := rows.ReadDetails(x.tx, r.Number)
	if err != nil {
		return err
	}
	rows.UnindexRun(x.tx, r, d.Attributes)
	failures.DropUnfinished(x.tx, r)
	last, err := rows.LatestRun(x.tx, r.ID)
	if err != nil {
		return err
	}
	if last == r.Number {
		if err := restorePreviousRun(x.tx, r); err != nil {
			return err
		}
	} else {
		x.tx.Delete(rows.TextKey(rows.KindOlder, r.ID, r.Number))
	}
	n, err := endedCount(x.tx, r.Type)
	if err != nil {
		return err
	}
	if n == 0 {
		return fmt.Errorf("%w: no run of %s has ended", rows.ErrCorrupt, r.Type)
	}
	putEndedCount(x.tx, r.Type, n-1)
	if r.Marked(rows.MarkOldChain) {
		x.tx.Delete(rows.NumberKey(rows.KindOldChain, r.Number))
	}
	x.tx.Delete(rows.EndedKey(r))
	x.tx.Delete(rows.NumberKey(rows.KindDetails, r.Number))
	x.tx.Delete(rows.NumberKey(rows.KindOutcome, r.Number))
	x.tx.Delete(rows.NumberKey(rows.KindRun, r.Number))
	x.tx.Unpin(r.Pin, rows.NumberKey(rows.KindRun, r.Number))
	x.tx.Note(note.Forgotten{Number: r.Number, Type: string(r.Type), Was: r.Counted})
	r.Dirty = false
	return nil
}

// restorePreviousRun makes the previous run with r's id the latest run of that id. If there is none, it deletes the
// id's row.
func restorePreviousRun(tx *core.Tx, r *rows.Run) error {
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
		return nil
	}
	tx.Delete(rows.TextKey(rows.KindOlder, r.ID, before))
	tx.Note(note.Latest{Number: before, Is: true})
	tx.Put(rows.NameKey(rows.KindID, r.ID), binary.BigEndian.AppendUint64(nil, before))
	return nil
}
