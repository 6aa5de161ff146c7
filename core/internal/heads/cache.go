package heads

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
)

// maxCachedHeads limits how many streams keep their last revision and position cached between batches of Raft entries.
const maxCachedHeads = 1 << 14

// Head has the revision and the position of a stream's last event.
type Head struct {
	Name     string
	Revision event.Revision // 0 means the stream does not exist
	Position event.Position // position of the stream's last event
	Purged   event.Position // last position that was purged at feature level 2 or above, or 0
	dirty    bool           // the stream has changed, and is listed in Cache.dirty
}

// Cache caches the last revision and position of streams. It has every stream that the current batch of Raft entries
// used, and some streams from earlier batches. Changed rows are written once for each Publish. The changes of a failed
// commit are rolled back.
type Cache struct {
	table   rows.Table
	scratch []byte
	byName  map[string]*Head
	dirty   []*Head
	undo    []headChange // undo log of the current commit
}

// NewCache returns an empty cache of the table "streams".
func NewCache(table rows.Table) Cache { return Cache{table: table, byName: map[string]*Head{}} }

type headChange struct {
	head     *Head
	revision event.Revision
	position event.Position
}

// Get returns a stream's last revision and position, from the cache or else from the table.
func (t *Cache) Get(name []byte) (*Head, error) {
	if h := t.byName[string(name)]; h != nil {
		return h, nil
	}
	row, err := t.table.Get(name)
	if err != nil {
		return nil, fmt.Errorf("read stream %q: %w", name, err)
	}
	h := &Head{Name: string(name)}
	if row != nil {
		if h.Revision, h.Position, h.Purged, err = decodeHead(row); err != nil {
			return nil, fmt.Errorf("read stream %q: %w", name, err)
		}
	}
	t.byName[h.Name] = h
	return h, nil
}

// Advance records that the stream has one more event.
func (t *Cache) Advance(h *Head, position event.Position) {
	t.undo = append(t.undo, headChange{h, h.Revision, h.Position})
	h.Revision++
	h.Position = position
	t.changed(h)
}

// Purge records that the stream was purged. It cannot be rolled back.
func (t *Cache) Purge(h *Head, through event.Position) {
	h.Purged = max(h.Purged, through)
	t.changed(h)
}

// Drop forgets a stream, whose row the caller deletes. It cannot be rolled back.
func (t *Cache) Drop(h *Head) {
	h.Revision = 0 // makes Write skip the stream
	delete(t.byName, h.Name)
}

func (t *Cache) changed(h *Head) {
	if !h.dirty {
		h.dirty = true
		t.dirty = append(t.dirty, h)
	}
}

// Commit makes the changes since the last commit or rollback final.
func (t *Cache) Commit() { t.undo = t.undo[:0] }

// Savepoint returns the number of the current commit's changes.
func (t *Cache) Savepoint() int { return len(t.undo) }

// Rollback undoes the changes of the current commit, except the first n.
func (t *Cache) Rollback(n int) {
	for i := len(t.undo) - 1; i >= n; i-- {
		u := t.undo[i]
		u.head.Revision, u.head.Position = u.revision, u.position
	}
	t.undo = t.undo[:n]
}

// Write writes the rows of the changed streams.
func (t *Cache) Write() {
	scratch := t.scratch
	for _, h := range t.dirty {
		h.dirty = false
		if h.Revision > 0 { // 0 if the stream was dropped, or all its appends were rolled back
			scratch = append(scratch[:0], h.Name...)
			scratch = appendHead(scratch, h)
			t.table.PutUnhashed(scratch[:len(h.Name)], scratch[len(h.Name):])
		}
	}
	clear(t.dirty)
	t.dirty = t.dirty[:0]
	if len(t.byName) > maxCachedHeads {
		clear(t.byName)
	}
	t.scratch = scratch
}

// appendHead appends a stream's row to dst. The stored layout is: the revision and position of the stream's last event.
// If the stream was purged, the last purged position follows.
func appendHead(dst []byte, h *Head) []byte {
	dst = binary.BigEndian.AppendUint64(dst, uint64(h.Revision))
	dst = binary.BigEndian.AppendUint64(dst, uint64(h.Position))
	if h.Purged > 0 {
		dst = binary.BigEndian.AppendUint64(dst, uint64(h.Purged))
	}
	return dst
}

func decodeHead(row []byte) (revision event.Revision, position, purged event.Position, err error) {
	if len(row) != 16 && len(row) != 24 {
		return 0, 0, 0, fmt.Errorf("%w: a stream's row has %d bytes", rows.ErrCorrupt, len(row))
	}
	revision, position = event.Revision(rows.Uint64(row)), event.Position(rows.Uint64(row[8:]))
	if len(row) == 24 {
		purged = event.Position(rows.Uint64(row[16:]))
	}
	if revision == 0 || uint64(position) < uint64(revision) || purged > position {
		return 0, 0, 0, fmt.Errorf("%w: a stream's revision is %d at position %d, purged through %d", rows.ErrCorrupt, revision, position, purged)
	}
	return revision, position, purged, nil
}

// Changed returns the streams whose rows the next Write will write. The caller must not modify them.
func (t *Cache) Changed() []*Head { return t.dirty }

// Prefetch starts to load the row of a stream, unless the stream is cached.
func (t *Cache) Prefetch(name []byte) {
	if t.byName[string(name)] == nil {
		t.table.Prefetch(name)
	}
}
