package store

// If deletions leave a page too small, bbolt merges it with a neighbour. So a flush may write pages
// anew although none of their rows changes.

// minMergeElements is a number of elements at which bbolt certainly finds that a page has enough of them.
const minMergeElements = 4

// beforeDelete checks the pages that bbolt may merge with the leaf of the last key. It does the same
// for each branch above the leaf, because a merge of leaves can make their branch too small.
func (r *rewriteCheck) beforeDelete() error {
	if r.merging {
		return nil
	}
	r.merging = true
	if r.staysLarge(r.cursor.leaf().page) { // saves reading the neighbours from the disk
		return nil
	}
	for depth := 2; depth <= len(r.cursor.stack); depth++ {
		for _, left := range []bool{true, false} {
			if err := r.neighbours(depth, left); err != nil {
				return err
			}
		}
	}
	return nil
}

// staysLarge reports whether a leaf's unchanged rows are enough to keep bbolt from merging it.
func (r *rewriteCheck) staysLarge(leaf page) bool {
	threshold := int(float64(r.file.pages.pageSize)*r.file.db.tables[r.table].fill) / 2
	rows, size := 0, pageHeader
	for i := range leaf.count() {
		key, raw, _, _, ok := leaf.leafElem(i)
		if _, changed := r.changes.get(r.table, key); changed || !ok {
			continue
		}
		rows++
		size += elemSize + len(key) + len(raw)
		if rows > 1 && size > threshold {
			return true
		}
	}
	return false
}

// neighbours checks the pages on one side of the page at a depth of the cursor's way. A leaf is merged
// once. A branch can be merged again and again, until it has taken in enough small neighbours.
func (r *rewriteCheck) neighbours(depth int, left bool) error {
	c := r.cursor.upTo(depth)
	for size, elements := uint64(0), 0; size <= c.pages.pageSize || elements < minMergeElements; {
		c.stack = c.stack[:depth]
		if found, err := c.leave(left); err != nil || !found {
			return err
		}
		if err := r.way(c); err != nil || depth == len(r.cursor.stack) {
			return err
		}
		f := c.stack[depth-1]
		size, elements = size+f.page.startOf(f.count), elements+f.count
	}
	return nil
}

// leave moves to the nearest row that is not below the page on top, and reports whether there is one.
func (c *cursor) leave(left bool) (found bool, err error) {
	if left {
		c.leaf().i = 0
		err = c.prev()
	} else {
		c.toEnd()
		err = c.next()
	}
	return err == nil && c.valid(), err
}
