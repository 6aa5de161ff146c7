package dedup

import (
	"sync"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
)

// Index finds an event by its id among the recent events, and among the events of the current commit.
//
// A commit stages its events. They join the recent events only if the commit takes effect (Merge).
//
// Any goroutine may call Candidates. The other methods are for the goroutine that applies commits.
type Index struct {
	changing sync.Mutex // held while the window changes, and during Candidates

	table  rows.Table
	window window
	staged staged

	entryFirst   event.Position // position of the current Raft entry's first event
	fingerprints []byte         // the hashes of that entry's events so far
	cachedRow    fingerprintRow
}

// BeginEntry starts a Raft entry. It takes the position that the entry's first event will have.
func (x *Index) BeginEntry(first event.Position) {
	x.entryFirst, x.fingerprints = first, x.fingerprints[:0]
}

// OfEntry returns the hashes of the events that the current Raft entry has appended.
func (x *Index) OfEntry() []byte { return x.fingerprints }

// Prefetch loads the parts of the index that the commits will need into the CPU cache.
func (x *Index) Prefetch(commits []codec.Commit) { x.window.prefetch(commits) }

// Find returns the position and the stored hashes of the event with the given id. The position is 0 if the event is
// not found.
func (x *Index) Find(id codec.EventID) (event.Position, event.Fingerprint, error) {
	if i := x.staged.find(id); i >= 0 {
		return event.Position(x.window.last) + 1 + event.Position(i), x.staged.list[i], nil
	}
	position, found, err := x.window.find(id)
	return event.Position(position), found, err
}

// Candidates returns the positions of the recent events that may have the given id. The caller must compare the events.
func (x *Index) Candidates(id codec.EventID) []event.Position {
	x.changing.Lock()
	defer x.changing.Unlock()
	return x.window.candidates(id)
}

// Stage adds the commit's next event. If a purged event has the same id, pass its position (earlier). Otherwise pass 0.
func (x *Index) Stage(f *event.Fingerprint, earlier event.Position) { x.staged.add(f, earlier) }

// Staged returns the number of the commit's events.
func (x *Index) Staged() int { return len(x.staged.list) }

// Rollback forgets all but the first n events of the commit.
func (x *Index) Rollback(n int) { x.staged.truncate(n) }

// Discard forgets all events of the commit.
func (x *Index) Discard() { x.staged.reset() }

// Merge adds the commit's events to the recent events.
func (x *Index) Merge() {
	x.changing.Lock()
	defer x.changing.Unlock()
	for i := range x.staged.list {
		x.window.add(&x.staged.list[i], uint64(x.staged.earlier[i]))
		x.fingerprints = x.staged.list[i].AppendTo(x.fingerprints)
	}
	x.staged.reset()
}

// Floor returns the position of the oldest event that Find can return.
func (x *Index) Floor() uint64 { return x.window.floor }

// SetSize changes the number of recent events. A larger size does not bring older events back.
func (x *Index) SetSize(size uint64) {
	x.changing.Lock()
	defer x.changing.Unlock()
	x.window.setSize(size)
}

// Close forgets the recent events, and frees their memory.
func (x *Index) Close() {
	x.changing.Lock()
	defer x.changing.Unlock()
	x.window.close()
}
