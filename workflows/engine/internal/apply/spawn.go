package apply

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
)

// keepSpawns lets a run that was reset find the independent runs (spawns) that it had started earlier. The reset does
// not stop these runs, so their ids may still be taken.
//
// It stores a row for each start that the reset has removed from the history. If the code repeats such a start, it gets
// the existing run instead of an error.

func keepSpawns(tx *core.Tx, r *rows.Run, spawns []byte) {
	for spawn := range slices.Chunk(spawns, runop.SpawnBytes) {
		r.Marks |= rows.MarkRetried
		tx.Put(append(rows.NumberKey(rows.KindCutSpawn, r.Number), spawn...), []byte{rows.Version})
	}
}

// spawn starts an independent run on behalf of r. The new run is not a child of r.
func (x *execution) spawn(r *rows.Run, seq uint64, o runop.Start) (*rows.Run, error) {
	if unread.IsTracked(x.tx, &o) && x.tx.Feature() >= feature.SpawnsPassSignals {
		if err := unread.KeepInherited(x.tx, r, &o); err != nil {
			return nil, err
		}
		if err := x.startAfterFailure(&o); err != nil {
			return nil, err
		}
	}
	other, _, refusal := x.start(o, origin{granted: x.tx.Granted(), sender: r, seq: seq, needsLastingRun: r.Marked(rows.MarkRules7)})
	taken := event.CodeOf(refusal) == event.CodeExists && other != nil && string(other.Type) == string(o.Type)
	if !r.Marked(rows.MarkRetried) || refusal != nil && !taken {
		return other, refusal
	}
	key := append(rows.NumberKey(rows.KindCutSpawn, r.Number), runop.SpawnOf(string(o.Type), string(o.ID))...)
	row, err := x.tx.Get(key)
	if row == nil || err != nil {
		return other, cmp.Or(err, refusal)
	}
	x.tx.Delete(key)
	return other, nil
}
