package waits

import (
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// An open run keeps retention rules from deleting the events of the types that it waits for or has waited for, from its
// start on. Its code may ask for them with a position (lookback.go). A wait for another type may find that a rule was
// faster. It then fails (lookback_search.go).

// hashOfType stands for an event type in a Backlog.
func hashOfType(typ []byte) uint64 {
	hash := fnv.New64a()
	hash.Write(typ)
	return hash.Sum64()
}

// heldType says which run holds the events of a type from the lowest position on.
type heldType struct {
	from event.Position
	run  uint64
}

// heldTypes is keyed by hashOfType. The key otherTypes stands for all types.
type heldTypes map[uint64]heldType

func (h heldTypes) add(hash uint64, from event.Position, run uint64) {
	if old, ok := h[hash]; !ok || from < old.from {
		h[hash] = heldType{from, run}
	}
}

// FirstAwaited returns the first event of a query that an open run holds, and that run's number. The position is 0 if
// there is no such event. After core.MaxNeedsLooked events, it returns the position that it has reached, and no run.
func FirstAwaited(v *core.View, q log.Query) (_ event.Position, run uint64, _ error) {
	held := heldTypes{}
	if err := cmp.Or(held.addBacklogs(v), held.addOpenWaits(v)); err != nil {
		return 0, 0, err
	}
	from := event.Position(math.MaxUint64)
	for _, t := range held {
		from = min(from, t.from)
	}
	if q.From = max(q.From, from, v.Journal().Begin(q)); q.From > q.To {
		return 0, 0, nil
	}
	r := v.Journal().Read(q)
	defer r.Close()
	for looked := 0; r.Next(); looked++ {
		rec := r.Record()
		for _, hash := range [...]uint64{hashOfType(event.ScanNames(rec.Event).Type), otherTypes} {
			if t, ok := held[hash]; ok && t.from <= rec.Position {
				return rec.Position, t.run, nil
			}
		}
		if looked == core.MaxNeedsLooked {
			return rec.Position, 0, nil
		}
	}
	return 0, 0, r.Err()
}

func (h heldTypes) addBacklogs(v *core.View) error {
	it := v.Scan(rows.Table, []byte{rows.KindBacklog}, []byte{rows.KindBacklog + 1}, false)
	defer it.Close()
	for it.Next() {
		b, err := ParseBacklog(it.Value(), nil)
		if err != nil {
			return err
		}
		r, err := rows.ViewRun(v, rows.LastNumber(it.Key()))
		if err != nil {
			return err
		}
		if r.Status != rows.StatusRunning {
			continue
		}
		for _, t := range b.types {
			from := min(r.Pin, t.at)
			if b.Held != 0 && t.since == 0 {
				from = min(from, b.Held) // the run's own wait has replaced the position that it had inherited
			}
			h.add(t.hash, from, r.Number)
		}
	}
	return it.Err()
}

func (h heldTypes) addOpenWaits(v *core.View) error {
	it := v.Scan(rows.Table, []byte{rows.KindAwait}, []byte{rows.KindAwait + 1}, false)
	defer it.Close()
	for it.Next() {
		typ, _, _, ok := SplitWaiter(it.Value())
		if !ok {
			return rows.ErrCorrupt
		}
		r, err := rows.ViewRun(v, binary.BigEndian.Uint64(it.Key()[1:]))
		if err != nil {
			return err
		}
		from := r.Pin
		look, err := v.Get(rows.Table, rows.PairKey(rows.KindLook, r.Number, rows.LastNumber(it.Key())))
		if look != nil {
			var after uint64
			after, _, err = ParseLook(look)
			from = min(from, event.Position(after+1))
		}
		if err != nil {
			return err
		}
		h.add(hashOfType([]byte(typ)), from, r.Number)
	}
	return it.Err()
}
