package apply

import (
	"bytes"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// runCache loads each run once, and writes the changed runs at the end of an execution. Its methods find and follow
// runs. They cannot set a timer, take a permit or end a run.
type runCache struct {
	tx     *core.Tx
	loaded []*rows.Run // in the order of loading
}

// add takes a new run.
func (cache *runCache) add(r *rows.Run) { cache.loaded = append(cache.loaded, r) }

// Run returns the run with a number, or nil if it does not exist.
func (cache *runCache) Run(number uint64) (*rows.Run, error) {
	for _, r := range cache.loaded {
		if r.Number == number {
			return r, nil
		}
	}
	row, err := cache.tx.Get(rows.NumberKey(rows.KindRun, number))
	if row == nil || err != nil {
		return nil, err
	}
	r, err := rows.ParseRun(number, bytes.Clone(row))
	if err == nil && r.Uncounted {
		err = countUpdates(cache.tx, r)
	}
	if err != nil {
		return nil, err
	}
	cache.loaded = append(cache.loaded, r)
	return r, nil
}

// find returns the run that an operation names. If t has no number, this is the latest run with the id.
func (cache *runCache) find(t rows.Target) (*rows.Run, error) {
	if t.Follow {
		return rows.LastSuccessor(t, cache.find)
	}
	number := t.Number
	if number == 0 {
		var err error
		if number, err = rows.LatestRun(cache.tx, t.ID); err != nil {
			return nil, err
		}
	}
	r, err := cache.Run(number)
	if err != nil {
		return nil, err
	}
	if r == nil || string(r.ID) != string(t.ID) {
		return nil, rows.NoRun(t)
	}
	return r, nil
}

// running is like find, but returns an error if the run has ended.
func (cache *runCache) running(t rows.Target) (*rows.Run, error) {
	r, err := cache.find(t)
	if err == nil && r.Status == rows.StatusContinued && cache.tx.Feature() >= feature.RunLineage {
		return r, event.Errorf(event.CodeRunEnded, "run %s has ended: %s; give only the id to reach the latest run", r.Name(), r.Status)
	}
	if err == nil && r.Status != rows.StatusRunning {
		err = event.Errorf(event.CodeRunEnded, "run %s has ended: %s", r.Name(), r.Status)
	}
	return r, err
}

// put writes the changed runs, and updates the rows that list which runs need a worker.
func (cache *runCache) put() {
	var space [512]byte // large enough for a typical row
	for _, r := range cache.loaded {
		if !r.Dirty {
			continue
		}
		r.Set(rows.FlagReady, r.Status == rows.StatusRunning && !r.Is(rows.FlagDelayed) && (r.Is(rows.FlagBusy) || r.Unread()))
		if r.Is(rows.FlagReady) != (r.Was&rows.FlagReady != 0) {
			if r.Is(rows.FlagReady) {
				rows.PutReady(cache.tx, r)
			} else {
				cache.tx.Delete(rows.NumberKey(rows.KindReady, r.Number))
			}
		}
		cache.tx.Put(rows.NumberKey(rows.KindRun, r.Number), r.Append(space[:0]))
		n := note.OfRun(r)
		cache.tx.Note(n)
	}
	clear(cache.loaded)
	cache.loaded = cache.loaded[:0]
}
