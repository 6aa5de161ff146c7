package retention

import (
	"iter"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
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

// Dependents implements core.StateMachine.Dependents. If a history is purged before the sweep, its requests and
// responses go first, because nothing else leads to them.
func Dependents(v *core.View, stream string, through event.Position) (list []core.Leftover, _ error) {
	if !strings.HasPrefix(stream, event.RunStreamPrefix) {
		return nil, nil
	}
	r := v.Journal().Read(log.Query{Stream: stream, To: through})
	defer r.Close()
	for r.Next() {
		f, err := readDue(func(key []byte) ([]byte, error) { return v.Get(rows.Table, key) }, r.Record().Position)
		if err != nil {
			return nil, err
		}
		if f == nil {
			continue
		}
		s := newDataSearch(v, *f, 0)
		positions, err := s.foundByHistory()
		if err != nil {
			return nil, err
		}
		for some := range slices.Chunk(positions, core.MaxPurgeList) {
			o, _, err := planBatch(v, []batched{{positions: some, types: s.types}})
			if err != nil {
				return nil, err
			}
			list = append(list, core.Leftover{Op: ops.PurgeRunData, Body: o.encode(), Purges: some})
		}
	}
	return list, r.Err()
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
