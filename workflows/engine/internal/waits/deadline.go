package waits

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A timeout is an ordinary timer of its run, and must not overtake an event that was stored before it. So a fired timer is
// held, with the inputs after it (../rows/held.go), while the run can still get such an event:
//
//   - The leader still searches the positions before the timer for a wait of the run.
//   - The run has got an event, and its code has yet to open its next wait (rows.MarkNewEvent).
//
// The two alternate until the run has read all earlier events. The first needs only the leader. The second needs a
// worker, without which the timer would have no effect either. A step or a sleep between two waits holds no timer, because
// the timer must be able to interrupt it.

// BeforeTimer is called just before a timer of a run's code fires. It begins to hold the run's inputs if that is needed.
func BeforeTimer(tx *core.Tx, r *rows.Run) error {
	if r == nil || tx.Feature() < feature.IndexedWaits {
		return nil
	}
	if r.Marked(rows.MarkNewEvent) {
		r.Marks |= rows.MarkHolding
	}
	if waiting, err := Reacts(tx); !waiting || err != nil {
		return err
	}
	if err := searchLateEvents(tx, r.Number); err != nil {
		return err
	}
	lo, hi := rows.PairsOf(rows.KindLook, r.Number)
	searches, err := rows.KeysIn(tx, lo, hi, 1)
	if len(searches) > 0 {
		r.Marks |= rows.MarkHolding
	}
	return err
}

// CodeWaits is called when a worker has committed all that a run's code did with the inputs consumed so far.
func CodeWaits(tx *core.Tx, r *rows.Run) error {
	if r.Marked(rows.MarkNewEvent) {
		if pending, err := hasOrderedInput(tx, r); pending || err != nil {
			return err
		}
		r.Marks &^= rows.MarkNewEvent
	}
	return releaseTimers(tx, r)
}

// hasOrderedInput reports whether the code has yet to get an input that has come before the run's held inputs.
func hasOrderedInput(tx *core.Tx, r *rows.Run) (bool, error) {
	for n := r.Read + 1; n <= r.Last; n++ {
		e, err := rows.ReadEntry(tx, rows.PairKey(rows.KindEntry, r.Number, n))
		if err != nil || rows.KeepsOrder(e.Kind) {
			return true, err
		}
	}
	return false, nil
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

// holdsTimerOfNow reports whether a run's last held input is a timer since which no event was appended.
func holdsTimerOfNow(tx *core.Tx, number uint64) (bool, error) {
	lo, hi := rows.HeldKeys(number)
	it := tx.Scan(lo, hi, true)
	defer it.Close()
	if !it.Next() {
		return false, it.Err()
	}
	e, err := rows.ParseEntry(it.Value())
	return string(e.Kind) == run.KindTimerFired && rows.HeldAt(it.Key()) == tx.Position(), err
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

// releaseTimers releases a run's held inputs, up to the first timer that must stay held.
func releaseTimers(tx *core.Tx, r *rows.Run) error {
	if !r.Marked(rows.MarkHolding) {
		return nil
	}
	searched, err := leastSearched(tx, r.Number)
	if err != nil {
		return err
	}
	return rows.Release(tx, r, func(e *rows.Entry, at event.Position) bool {
		return string(e.Kind) == run.KindTimerFired && (searched < at || r.Marked(rows.MarkNewEvent))
	})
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
