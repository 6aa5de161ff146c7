package store

import "github.com/edri-io/edri/internal/base/poison"

// applyState is owned by the apply goroutine. Nothing in it is locked.
type applyState struct {
	db     *DB
	active layer // changes since the last Freeze
	arena  arena
	spare  [][]scratchRow // capacity for the next scratches

	// The layers below the active one, as of the last Publish or Freeze. They may be
	// behind db.current by a finished flush, which moves rows from the frozen layer to
	// the file and changes none.
	frozen layer
	file   *fileView    // pinned
	stack  []frame      // memory for cursors of file
	places places       // of file
	lent   poison.Loans // values that were read since the last Publish

	dirty     uint64 // set of tables with changes since the last Publish
	published int64  // arena.used at the last Publish

	rowsRead, rowsWritten uint64 // see Tx.RowCounts

	depths        [maxTables]int // pages from a table's root to a leaf in file; 0: not known yet
	writes, reads uint           // counted to take samples
	cold          int            // see coldProbes
}

// get looks a row up below all scratches.
func (a *applyState) get(t Table, key []byte) ([]byte, error) {
	if err := a.db.failure(); err != nil {
		return nil, err
	}
	if value, known := a.active.get(t, key); known {
		return clip(value), nil
	}
	if value, known := a.frozen.get(t, key); known {
		return clip(value), nil
	}
	return a.fileGet(t, key)
}

func (a *applyState) fileGet(t Table, key []byte) (value []byte, err error) {
	found := a.places.slot(t, key)
	if found.has(t, key) {
		return a.file.getAt(found)
	}
	a.probe(t, key)
	value, a.stack, err = a.file.get(t, key, a.stack, found)
	return value, err
}

func (a *applyState) set(t Table, key string, value []byte) {
	a.countLeaf(t, key)
	a.active.set(t, key, value)
	a.dirty |= 1 << t
}

// delete leaves a tombstone, unless the row was made since the last Freeze: that row costs the
// flush nothing. Any other row is almost always in a layer below, and to look would cost as much
// as the flush's own search.
func (a *applyState) delete(t Table, key string) {
	a.countLeaf(t, key)
	was := a.active.set(t, key, nil)
	a.dirty |= 1 << t
	if (was != nil || a.file == nil) && !a.below(t, viewBytes(key)) {
		a.active.remove(t, key)
	}
}

// below reports whether a layer below the active one has the row.
func (a *applyState) below(t Table, key []byte) bool {
	if value, known := a.frozen.get(t, key); known {
		return value != nil
	}
	value, err := a.fileGet(t, key)
	return value != nil || err != nil // a row that cannot be read is there
}

// takeRows and giveRows keep the rows' slices of finished scratches for the next ones. There
// are as many slices as scratches were open at one time.
func (a *applyState) takeRows() []scratchRow {
	last := len(a.spare) - 1
	if last < 0 {
		return nil
	}
	rows := a.spare[last]
	a.spare = a.spare[:last]
	return rows
}

func (a *applyState) giveRows(rows []scratchRow) {
	clear(rows) // frees the memory that the rows refer to
	a.spare = append(a.spare, rows[:0])
}

// repinLocked moves on to the current layers below the active one. The caller holds
// db.mu.
func (a *applyState) repinLocked() (release *fileView) {
	now := &a.db.current
	a.frozen = now.frozen
	if a.file == now.file {
		return nil
	}
	release = a.file
	a.file = now.file
	a.file.retain()
	clear(a.depths[:])
	clear(a.places[:]) // with its copies of keys, which may be erased by now
	return release
}
