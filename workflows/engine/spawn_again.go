package engine

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
)

// A reset leaves spawned runs alone, so their ids may be taken when the code spawns them again. The new run
// has a row 'N' for each spawn that was cut off. Such a spawn gets the run that has its id, instead of an error.

const spawnBytes = 8

// spawnOf names a spawn by its workflow and id.
func spawnOf(typ, id string) string {
	sum := ids.Sum("spawn", event.Epoch{}, []byte(typ), []byte(id))
	return string(sum[:spawnBytes])
}

func (w *work) keepSpawns(r *run, spawns []byte) {
	for spawn := range slices.Chunk(spawns, spawnBytes) {
		r.marks |= markRetried
		w.tx.Put(append(numberKey(kindCutSpawn, r.number), spawn...), []byte{rowVersion})
	}
}

// spawn starts a run that is no child of r.
func (w *work) spawn(r *run, seq uint64, o startOp) (*run, error) {
	if o.kept != nil && w.tx.Feature() >= feature.SpawnsPassSignals {
		if err := w.keepInherited(r, &o); err != nil {
			return nil, err
		}
		if err := w.startAfterFailure(&o); err != nil {
			return nil, err
		}
	}
	other, _, refusal := w.start(o, origin{granted: w.tx.Granted(), sender: r, seq: seq})
	taken := event.CodeOf(refusal) == event.CodeExists && other != nil && string(other.typ) == string(o.typ)
	if !r.marked(markRetried) || refusal != nil && !taken {
		return other, refusal
	}
	key := append(numberKey(kindCutSpawn, r.number), spawnOf(string(o.typ), string(o.id))...)
	row, err := w.tx.Get(key)
	if row == nil || err != nil {
		return other, first(err, refusal)
	}
	w.tx.Delete(key)
	return other, nil
}
