package apply

import (
	"bytes"
	"math"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// mayFollow reports whether r may be retried or reset, given the number of the latest run with its id (last). The
// latest run always may. An older run may only if the user has allowed that (d.Older), it has no successor, and the
// latest run has ended.
func (cache *runCache) mayFollow(r *rows.Run, last uint64, d *runop.Decisions) (bool, error) {
	if last == r.Number || d == nil || !d.Older || r.Next != 0 {
		return last == r.Number, nil
	}
	later, err := cache.Run(last)
	return later != nil && later.Status != rows.StatusRunning, err
}

// passUpdates copies r's updates to the run that retries or resets r. A repeated update then gets the answer that r or
// a predecessor gave.
func passUpdates(tx *core.Tx, r, next *rows.Run, d *runop.Decisions) error {
	if d == nil {
		return nil
	}
	if err := passUpdateChain(tx, r, next); err != nil || !r.Is(rows.FlagUpdated) {
		return err
	}
	lo, hi := rows.PairsOf(rows.KindUpdate, r.Number)
	keys, err := rows.KeysIn(tx, lo, hi, math.MaxInt)
	if err != nil {
		return err
	}
	neverAccepted := history.Failure(run.ErrorUnhandled, history.Unanswered)
	for _, key := range keys {
		row, err := tx.Get(key)
		if err != nil {
			return err
		}
		u, err := rows.ParseUpdate(rows.Clone(row))
		if err != nil {
			return err
		}
		switch id := key[len(lo):]; {
		case slices.Contains(d.Reopened, string(id)):
			openUpdate(tx, next, id, u)
		case slices.Contains(d.Dropped, string(id)), !u.Done, bytes.Equal(u.Failure, neverAccepted):
			// Do not copy this update, so that its caller can send it again.
		default:
			openUpdate(tx, next, id, u)
			if err := answerUpdate(tx, next, id, u.Outcome); err != nil {
				return err
			}
		}
	}
	return nil
}

// keepAskedAgain stores what happens to the operations that the new run asks for again; see execution.askAgain. An open
// wait searches from where it began, and an answered operation does not start.
func keepAskedAgain(tx *core.Tx, next *rows.Run, d *runop.Decisions) {
	if d == nil {
		return
	}
	for _, k := range d.OpenWaits {
		next.Marks |= rows.MarkRetried
		tx.Put(rows.PairKey(rows.KindKept, next.Number, k.Seq), rows.Pair(runop.KeptWait, k.Value))
	}
	for _, seq := range d.Answered {
		next.Marks |= rows.MarkRetried
		tx.Put(rows.PairKey(rows.KindKept, next.Number, seq), rows.Pair(runop.KeptAsIs, 0))
	}
}
