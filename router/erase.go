package router

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// A handler's error message often quotes its event. So an erasure also empties the stored error messages (reasons) of
// deleted events. The failed attempts and their times stay. The state machine cannot read the journal, so a node first
// finds the affected rows. It then proposes the operation erase_reasons with their keys.

// maxEraseReasons is how many rows one operation changes.
const maxEraseReasons = 250

const eventKeyBytes = 17

// leftovers implements core.StateMachine.Leftovers. It returns the work that remains before an erasure is complete.
func leftovers(v *core.View, erasure event.Position) (list []core.Leftover, err error) {
	if _, found, err := firstGarbage(v); found || err != nil {
		// The erasure waits until the leader has deleted the rows that seeks and deleted subscriptions left behind.
		return []core.Leftover{{}}, err
	}
	if v.Feature < feature.EraseReasons {
		return nil, nil
	}
	var keys []byte
	for _, kind := range []byte{kindDead, kindPending} {
		if keys, err = appendErasable(keys, v, kind, erasure); err != nil {
			return nil, err
		}
	}
	for some := range slices.Chunk(keys, maxEraseReasons*eventKeyBytes) {
		list = append(list, core.Leftover{Op: ops.EraseReasons, Body: wire.AppendBytes(nil, 1, some)})
	}
	return list, nil
}

// appendErasable appends the keys of the rows whose failure reasons must be erased. It selects the rows of the given
// kind whose events are older than the erasure and have been deleted.
func appendErasable(keys []byte, v *core.View, kind byte, erasure event.Position) ([]byte, error) {
	it := v.Scan(machineName, []byte{kind}, []byte{kind + 1}, false)
	defer it.Close()
	for it.Next() {
		bare, err := withoutReasons(kind, it.Value())
		if err != nil {
			return nil, err
		}
		if p := positionOf(it.Key()); bare != nil && p < erasure {
			switch _, err := v.Journal().Get(p); {
			case event.CodeOf(err) == event.CodeCompacted:
				keys = append(keys, it.Key()...)
			case err != nil:
				return nil, err
			}
		}
	}
	return keys, it.Err()
}

// withoutReasons returns the row of a dead letter or pending event with its failure reasons removed. It returns nil
// if the row has no reasons.
func withoutReasons(kind byte, row []byte) ([]byte, error) {
	if kind == kindDead {
		d, err := parseDead(row)
		if err != nil || !d.failures.dropReasons() {
			return nil, err
		}
		return d.append(nil), nil
	}
	p, err := parsePending(row)
	if err != nil || !p.failures.dropReasons() {
		return nil, err
	}
	return p.append(nil), nil
}

// decodeEraseReasons returns the row keys, which are concatenated in field 1.
func decodeEraseReasons(b []byte) (keys [][]byte, err error) {
	var packed []byte
	f := wire.Walk(b)
	for f.Next() {
		if f.Number == 1 {
			f.SetBytes(&packed)
		} else {
			f.Unknown()
		}
	}
	for key := range slices.Chunk(packed, eventKeyBytes) {
		if len(key) != eventKeyBytes || key[0] != kindDead && key[0] != kindPending {
			f.Failf("a key that is not of a dead letter or a pending event")
		}
		keys = append(keys, key)
	}
	return keys, f.Err()
}

// eraseReasons removes the failure reasons from rows. It ignores rows that were deleted meanwhile.
func eraseReasons(tx *core.Tx, keys [][]byte) ([]byte, error) {
	for _, key := range keys {
		row, err := tx.Get(key)
		if row != nil && err == nil {
			row, err = withoutReasons(key[0], row)
		}
		if err != nil {
			return nil, err
		}
		if row != nil {
			tx.Put(key, row)
		}
	}
	return nil, nil
}
