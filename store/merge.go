package store

import "slices"

// mergeCheck checks the pages that a flush may rewrite although none of their rows changes. If
// deletions leave a page too small, bbolt merges it with a neighbour, and trusts that neighbour.
type mergeCheck struct {
	changes layer
	table   Table
	fill    float64 // the table's FillPercent
	checked pageID  // the leaf of the previous deletion
}

// beforeDelete is called with a cursor in the leaf of each deleted row, in the order of the keys.
func (m *mergeCheck) beforeDelete(c *cursor) error {
	leaf := c.leaf().page
	if leaf.id == m.checked {
		return nil
	}
	m.checked = leaf.id
	if m.staysLarge(leaf, c.pages.pageSize) { // saves reading the neighbours from the disk
		return nil
	}
	return checkNeighbours(c)
}

// staysLarge reports whether a leaf's unchanged rows are enough to keep bbolt from merging it.
func (m *mergeCheck) staysLarge(leaf page, pageSize uint64) bool {
	threshold := int(float64(pageSize)*m.fill) / 2
	rows, size := 0, pageHeader
	for i := range leaf.count() {
		key, raw, _, _, ok := leaf.leafElem(i)
		if _, changed := m.changes.get(m.table, key); changed || !ok {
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

// checkNeighbours checks the pages on both sides of a cursor's leaf. It does the same for each
// branch above the leaf, because a merge of leaves can make their branch too small.
func checkNeighbours(c *cursor) error {
	for depth := 2; depth <= len(c.stack); depth++ {
		left := cursor{pages: c.pages, stack: slices.Clone(c.stack[:depth])}
		left.leaf().i = 0
		if err := left.prev(); err != nil {
			return err
		}
		right := cursor{pages: c.pages, stack: slices.Clone(c.stack[:depth])}
		right.toEnd()
		if err := right.next(); err != nil {
			return err
		}
	}
	return nil
}
