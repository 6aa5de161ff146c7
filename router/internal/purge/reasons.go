package purge

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/rows"
)

// A handler's error message often quotes its event. So an erasure also empties the stored error messages (reasons) of
// deleted events. The failed attempts and their times stay. The state machine cannot read the journal, so a node first
// finds the affected rows. It then proposes the operation erase_reasons with their keys.

// maxEraseReasons is how many rows one operation changes.
const maxEraseReasons = 250

// Leftovers implements core.StateMachine.Leftovers. It returns the work that remains before an erasure is complete.
func Leftovers(v *core.View, erasure event.Position) (list []core.Leftover, err error) {
	if _, found, err := rows.FirstGarbage(v); found || err != nil {
		// The erasure waits until the leader has deleted the rows that seeks and deleted subscriptions left behind.
		return []core.Leftover{{}}, err
	}
	var keys []byte
	for _, kind := range []byte{rows.KindDead, rows.KindPending} {
		if keys, err = appendErasable(keys, v, kind, erasure); err != nil {
			return nil, err
		}
	}
	for some := range slices.Chunk(keys, maxEraseReasons*rows.EventKeyBytes) {
		list = append(list, core.Leftover{Op: ops.EraseReasons, Body: wire.AppendBytes(nil, 1, some)})
	}
	return list, nil
}

// appendErasable appends the keys of the rows whose failure reasons must be erased. It selects the rows of the given
// kind whose events are older than the erasure and have been deleted.
func appendErasable(keys []byte, v *core.View, kind byte, erasure event.Position) ([]byte, error) {
	it := v.Scan(rows.Table, []byte{kind}, []byte{kind + 1}, false)
	defer it.Close()
	for it.Next() {
		bare, err := withoutReasons(kind, it.Value())
		if err != nil {
			return nil, err
		}
		if p := rows.PositionOf(it.Key()); bare != nil && p < erasure {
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
	if kind == rows.KindDead {
		d, err := rows.ParseDead(row)
		if err != nil || !d.Failures.DropReasons() {
			return nil, err
		}
		return d.Append(nil), nil
	}
	p, err := rows.ParsePending(row)
	if err != nil || !p.Failures.DropReasons() {
		return nil, err
	}
	return p.Append(nil), nil
}

// DecodeEraseReasons returns the row keys, which are concatenated in field 1.
func DecodeEraseReasons(b []byte) (keys [][]byte, err error) {
	var packed []byte
	f := wire.Walk(b)
	for f.Next() {
		if f.Number == 1 {
			f.SetBytes(&packed)
		} else {
			f.Unknown()
		}
	}
	for key := range slices.Chunk(packed, rows.EventKeyBytes) {
		if len(key) != rows.EventKeyBytes || key[0] != rows.KindDead && key[0] != rows.KindPending {
			f.Failf("a key that is not of a dead letter or a pending event")
		}
		keys = append(keys, key)
	}
	return keys, f.Err()
}

// EraseReasons removes the failure reasons from rows. It ignores rows that were deleted meanwhile.
func EraseReasons(tx *core.Tx, keys [][]byte) ([]byte, error) {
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
