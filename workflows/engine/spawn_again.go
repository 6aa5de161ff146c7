package engine

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/core"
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

func keepSpawns(tx *core.Tx, r *run, spawns []byte) {
	for spawn := range slices.Chunk(spawns, spawnBytes) {
		r.marks |= markRetried
		tx.Put(append(numberKey(kindCutSpawn, r.number), spawn...), []byte{rowVersion})
	}
}

// spawn starts a run that is no child of r.
func (x *execution) spawn(r *run, seq uint64, o startOp) (*run, error) {
	if o.kept != nil && x.tx.Feature() >= feature.SpawnsPassSignals {
		if err := keepInherited(x.tx, r, &o); err != nil {
			return nil, err
		}
		if err := x.startAfterFailure(&o); err != nil {
			return nil, err
		}
	}
	other, _, refusal := x.start(o, origin{granted: x.tx.Granted(), sender: r, seq: seq})
	taken := event.CodeOf(refusal) == event.CodeExists && other != nil && string(other.typ) == string(o.typ)
	if !r.marked(markRetried) || refusal != nil && !taken {
		return other, refusal
	}
	key := append(numberKey(kindCutSpawn, r.number), spawnOf(string(o.typ), string(o.id))...)
	row, err := x.tx.Get(key)
	if row == nil || err != nil {
		return other, cmp.Or(err, refusal)
	}
	x.tx.Delete(key)
	return other, nil
}
