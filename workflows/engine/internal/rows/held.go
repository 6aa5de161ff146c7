package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// While a run has MarkHolding, a fired timer and the inputs after it are held: they have no number yet, and no worker gets
// them. So an event that was stored before the timer can still come first. ../waits/deadline.go says when that is needed.
//
// A held input is a row 'e' whose key sorts after the numbered inputs, so a scan of the whole inbox finds it too:
//
//	'e' BE8 number, BE8 (firstHeld + 2 × position + 1), BE8 serial number
//
// The position is the journal's last when the input came. An awaited event has its own position, and lacks the "+ 1".
const firstHeld = 1 << 63

// HeldKeys returns the range of the keys of a run's held inputs.
func HeldKeys(number uint64) (lo, hi []byte) {
	return PairKey(KindEntry, number, firstHeld), NumberKey(KindEntry, number+1)
}

// HeldAt returns the position in the key of a held input.
func HeldAt(key []byte) event.Position {
	return event.Position((binary.BigEndian.Uint64(key[9:]) - firstHeld) / 2)
}

// KeepsOrder reports whether an input of a kind must not overtake a timer. Notices about workers, permits and repairs may,
// because the worker can need them to go on.
func KeepsOrder(kind []byte) bool {
	switch string(kind) {
	case run.KindWorkerLost, run.KindPermitGranted, run.KindPermitRefused, run.KindRetryRequested, run.KindStepResolved, run.KindCallDropped:
		return false
	}
	return true
}

// HoldEvent puts an awaited event among a run's held inputs, by its position.
func HoldEvent(tx *core.Tx, r *Run, p event.Position, data []byte) {
	hold(tx, r, 2*uint64(p), Entry{Time: Now(tx), Kind: []byte(run.KindEvent), Data: data})
}

func hold(tx *core.Tx, r *Run, place uint64, e Entry) {
	r.Dirty = true
	tx.Put(binary.BigEndian.AppendUint64(PairKey(KindEntry, r.Number, firstHeld+place), tx.Incarnation()), e.Append(nil))
}

// Release gives a run's held inputs their numbers, up to the first one for which stays returns true.
func Release(tx *core.Tx, r *Run, stays func(e *Entry, at event.Position) bool) error {
	lo, hi := HeldKeys(r.Number)
	for r.Marked(MarkHolding) {
		keys, err := KeysIn(tx, lo, hi, 1)
		if err != nil {
			return err
		}
		if len(keys) == 0 {
			r.Marks &^= MarkHolding
			return nil
		}
		e, err := ReadEntry(tx, keys[0])
		if err != nil || stays(&e, HeldAt(keys[0])) {
			return err
		}
		tx.Delete(keys[0])
		admit(tx, r, e)
		lo = keys[0]
	}
	return nil
}

// ReleaseAll gives all held inputs of a run their numbers.
func ReleaseAll(tx *core.Tx, r *Run) error {
	return Release(tx, r, func(*Entry, event.Position) bool { return false })
}
