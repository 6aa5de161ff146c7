package retention

import (
	"iter"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// CheckPurge refuses a purge that would delete part of a known run's history, which replays, queries and resets need.
// Future runs are safe too: they begin after the stream's current end, or take over the history of a known run.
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

// runsOf yields the known runs with an id, newest first. It stops after the first error.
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
