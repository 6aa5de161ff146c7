package waits

import (
	"bytes"
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// A wait's timeout is an ordinary timer of its run, and must not overtake an event that was stored before it. So a due
// timer is held while the leader still searches such events for any wait of that run (row 'M'):
//
//	'M' BE8 number, the timer as in its row 't'     BE8 seq, BE8 the journal's last position when the timer was due
//
// The timer fires when all searches have passed that position. A search that finds a later event delivers it after the
// timer. A run has held timers only while it has a search.

// HoldTimer is called when a timer of a run's code is due. It reports whether the timer must fire later.
func HoldTimer(tx *core.Tx, number, seq uint64) (bool, error) {
	if tx.Feature() < feature.IndexedWaits {
		return false, nil
	}
	if waiting, err := Reacts(tx); !waiting || err != nil {
		return false, err
	}
	if err := searchLateEvents(tx, number); err != nil {
		return false, err
	}
	lo, hi := rows.PairsOf(rows.KindLook, number)
	if searches, err := rows.KeysIn(tx, lo, hi, 1); len(searches) == 0 || err != nil {
		return false, err
	}
	timer, err := tx.Get(rows.PairKey(rows.KindTimer, number, seq))
	if err != nil {
		return false, err
	}
	tx.Put(append(rows.NumberKey(rows.KindHeldTimer, number), timer...), rows.Pair(seq, uint64(tx.Position())))
	return true, nil
}

// searchLateEvents gives each wait of a run in a late group a search of its own, so that the run need not wait for the
// whole group.
func searchLateEvents(tx *core.Tx, number uint64) error {
	if late, err := rows.KeysIn(tx, []byte{rows.KindLate}, []byte{rows.KindLate + 1}, 1); len(late) == 0 || err != nil {
		return err
	}
	if done, err := holdsTimerOfNow(tx, number); done || err != nil {
		return err
	}
	lo, hi := rows.PairsOf(rows.KindAwait, number)
	keys, err := rows.KeysIn(tx, lo, hi, limits.MaxOpen+1)
	if err != nil {
		return err
	}
	for _, key := range keys {
		if err := searchLateEventsOf(tx, number, rows.LastNumber(key)); err != nil {
			return err
		}
	}
	return nil
}

// holdsTimerOfNow reports whether a run has a held timer since which no event was appended.
func holdsTimerOfNow(tx *core.Tx, number uint64) (bool, error) {
	lo, hi := rows.PairsOf(rows.KindHeldTimer, number)
	it := tx.Scan(lo, hi, true)
	defer it.Close()
	return it.Next() && rows.LastNumber(it.Value()) == uint64(tx.Position()), it.Err()
}

func searchLateEventsOf(tx *core.Tx, number, seq uint64) error {
	waiter, a, err := readWait(tx, number, seq)
	if err != nil {
		return err
	}
	late, err := parseLate(tx.Get(LateKey(groupOf(waiter))))
	switch {
	case err != nil || late.through <= a.behind:
		return err
	case a.Back:
		return lookFurther(tx, number, seq, late.through)
	}
	a.Back = true
	tx.Put(waiter, a.append(nil))
	lookBack(tx, number, seq, max(a.behind, late.after), late.through)
	return nil
}

// releaseTimers fires a run's held timers that no search holds back any more. Call it when a search has advanced or
// ended. It returns the position of the first timer that stays held, or the highest position if there is none.
func releaseTimers(tx *core.Tx, r *rows.Run) (event.Position, error) {
	const none = event.Position(math.MaxUint64)
	if tx.Feature() < feature.IndexedWaits {
		return none, nil
	}
	lo, hi := rows.PairsOf(rows.KindHeldTimer, r.Number)
	for searched := event.Position(0); ; {
		keys, err := rows.KeysIn(tx, lo, hi, 1)
		if len(keys) == 0 || err != nil {
			return none, err
		}
		row, err := tx.Get(keys[0])
		if err != nil {
			return none, err
		}
		seq, dueAt, err := rows.ParsePair(row, "held timer")
		if err == nil && searched == 0 {
			searched, err = leastSearched(tx, r.Number)
		}
		if err != nil || searched < event.Position(dueAt) {
			return event.Position(dueAt), err
		}
		tx.Delete(keys[0])
		timer, err := tx.Get(rows.PairKey(rows.KindTimer, r.Number, seq))
		if err == nil && bytes.Equal(timer, keys[0][len(lo):]) { // otherwise the run has canceled the timer
			err = runtimers.StepFired(tx, r, r.Number, seq)
		}
		if err != nil {
			return none, err
		}
	}
}

// leastSearched returns the position up to which all searches of a run have come.
func leastSearched(tx *core.Tx, number uint64) (event.Position, error) {
	least := tx.Position()
	lo, hi := rows.PairsOf(rows.KindLook, number)
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	for it.Next() {
		after, _, err := ParseLook(it.Value())
		if err != nil {
			return 0, err
		}
		least = min(least, event.Position(after))
	}
	return least, it.Err()
}
