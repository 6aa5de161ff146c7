package core

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// maxCachedHeads limits how many streams keep their last revision and position cached between batches of Raft entries.
const maxCachedHeads = 1 << 14

// head has the revision and the position of a stream's last event.
type head struct {
	name     string
	revision event.Revision // 0 means the stream does not exist
	position event.Position // position of the stream's last event
	purged   event.Position // last position that was purged at feature level 2 or above, or 0
	dirty    bool           // the stream has changed, and is listed in heads.dirty
}

// heads caches the last revision and position of streams. It has every stream that the current batch of Raft entries
// used, and some streams from earlier batches. Changed rows are written once for each Publish. The changes of a failed
// commit are rolled back.
type heads struct {
	byName map[string]*head
	dirty  []*head
	undo   []headChange // undo log of the current commit
}

type headChange struct {
	head     *head
	revision event.Revision
	position event.Position
}

// get returns a stream's last revision and position, from the cache or else from the table.
func (t *heads) get(tx *store.Tx, table store.Table, name []byte) (*head, error) {
	if h := t.byName[string(name)]; h != nil {
		return h, nil
	}
	row, err := tx.Get(table, name)
	if err != nil {
		return nil, fmt.Errorf("read stream %q: %w", name, err)
	}
	h := &head{name: string(name)}
	if row != nil {
		if h.revision, h.position, h.purged, err = decodeHead(row); err != nil {
			return nil, fmt.Errorf("read stream %q: %w", name, err)
		}
	}
	t.byName[h.name] = h
	return h, nil
}

// advance records that the stream has one more event.
func (t *heads) advance(h *head, position event.Position) {
	t.undo = append(t.undo, headChange{h, h.revision, h.position})
	h.revision++
	h.position = position
	t.changed(h)
}

// purge records that the stream was purged. It cannot be rolled back.
func (t *heads) purge(h *head, through event.Position) {
	h.purged = max(h.purged, through)
	t.changed(h)
}

// drop forgets a stream, whose row the caller deletes. It cannot be rolled back.
func (t *heads) drop(h *head) {
	h.revision = 0 // makes heads.write skip the stream
	delete(t.byName, h.name)
}

func (t *heads) changed(h *head) {
	if !h.dirty {
		h.dirty = true
		t.dirty = append(t.dirty, h)
	}
}

// commit makes the changes since the last commit or rollback final.
func (t *heads) commit() { t.undo = t.undo[:0] }

// rollback undoes the changes of the current commit, except the first n.
func (t *heads) rollback(n int) {
	for i := len(t.undo) - 1; i >= n; i-- {
		u := t.undo[i]
		u.head.revision, u.head.position = u.revision, u.position
	}
	t.undo = t.undo[:n]
}

// write writes the rows of the changed streams. It encodes them in the given buffer, and returns that buffer for reuse.
func (t *heads) write(tx *store.Tx, table store.Table, scratch []byte) []byte {
	for _, h := range t.dirty {
		h.dirty = false
		if h.revision > 0 { // 0 if the stream was dropped, or all its appends were rolled back
			scratch = append(scratch[:0], h.name...)
			scratch = appendHead(scratch, h)
			tx.Put(table, scratch[:len(h.name)], scratch[len(h.name):])
		}
	}
	clear(t.dirty)
	t.dirty = t.dirty[:0]
	if len(t.byName) > maxCachedHeads {
		clear(t.byName)
	}
	return scratch
}

// appendHead appends a stream's row to dst. The stored layout is: the revision and position of the stream's last event.
// If the stream was purged, the last purged position follows.
func appendHead(dst []byte, h *head) []byte {
	dst = binary.BigEndian.AppendUint64(dst, uint64(h.revision))
	dst = binary.BigEndian.AppendUint64(dst, uint64(h.position))
	if h.purged > 0 {
		dst = binary.BigEndian.AppendUint64(dst, uint64(h.purged))
	}
	return dst
}

func decodeHead(row []byte) (revision event.Revision, position, purged event.Position, err error) {
	if len(row) != 16 && len(row) != 24 {
		return 0, 0, 0, fmt.Errorf("%w: a stream's row has %d bytes", errRow, len(row))
	}
	revision, position = event.Revision(be64(row)), event.Position(be64(row[8:]))
	if len(row) == 24 {
		purged = event.Position(be64(row[16:]))
	}
	if revision == 0 || uint64(position) < uint64(revision) || purged > position {
		return 0, 0, 0, fmt.Errorf("%w: a stream's revision is %d at position %d, purged through %d", errRow, revision, position, purged)
	}
	return revision, position, purged, nil
}
