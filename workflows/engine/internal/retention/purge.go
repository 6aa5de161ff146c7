package retention

import (
	"iter"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// CheckPurge keeps histories: one stays whole for as long as its
// run is known, to be replayed, queried or reset. A run that comes later begins above all
// that its stream has now, or takes over the history of one that is known.
func CheckPurge(v *core.View, stream string, before event.Revision) error {
	id, history := strings.CutPrefix(stream, event.RunStreamPrefix)
	if !history {
		return nil
	}
	for r, err := range runsOf(v, []byte(id)) {
		if err != nil {
			return err
		}
		if begin := r.History[0].From; begin < before {
			return event.Errorf(event.CodeCheckFailed,
				"purge stream %q before revision %d: the history of run %s begins at revision %d, and stays until the run is forgotten (edri workflow rm)",
				stream, before, r.Name(), begin)
		}
	}
	return nil
}

// runsOf yields the runs of an id that are known, the last first. The sequence ends with
// an error.
func runsOf(v *core.View, id []byte) iter.Seq2[*rows.Run, error] {
	return func(yield func(*rows.Run, error) bool) {
		r, err := rows.FindRun(v, rows.Target{ID: id})
		if event.CodeOf(err) == event.CodeNotFound || !yield(r, err) || err != nil {
			return
		}
		it := v.Scan(rows.Table, rows.TextKey(rows.KindOlder, id, 0), rows.TextEnd(rows.KindOlder, id), true)
		defer it.Close()
		for it.Next() {
			if r, err := rows.ViewRun(v, rows.LastNumber(it.Key())); !yield(r, err) || err != nil {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(nil, err)
		}
	}
}
