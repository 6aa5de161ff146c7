package store

import "bytes"

// bbolt trusts each page that a commit writes anew. It copies the rows that a damaged page still
// shows, puts new rows beside a damaged key, and frees as many pages as a damaged header says.
// Afterwards the loss would look sound. So a writer checks these pages first.

// rewriteCheck checks the pages of one table that a flush writes anew.
type rewriteCheck struct {
	file    *fileView
	table   Table
	changes layer

	cursor  cursor // in the leaf of the last key
	end     []byte // the keys below it belong to that leaf
	isLast  bool   // all greater keys belong to that leaf too
	merging bool   // beforeDelete has seen that leaf
	checked map[pageID]bool
}

func newRewriteCheck(file *fileView, t Table, changes layer) *rewriteCheck {
	return &rewriteCheck{file: file, table: t, changes: changes, cursor: file.cursor(t, nil), checked: map[pageID]bool{}}
}

// reach checks the leaf where a key belongs, and the branches above it. Keys must come in ascending order.
func (r *rewriteCheck) reach(key []byte) error {
	if r.isLast || bytes.Compare(key, r.end) < 0 {
		return nil
	}
	c := &r.cursor
	if _, err := c.descend(key); err != nil {
		return err
	}
	r.merging = false
	if err := r.way(c); err != nil {
		return err
	}
	if c.valid() {
		last, err := c.pages.key(c.leaf().page, c.leaf().count-1)
		r.end = append(append(r.end[:0], last...), 0)
		return err
	}
	// The key is beyond the leaf's rows. Only the next leaf can confirm the branch key that has led here.
	next := c.upTo(len(c.stack))
	if err := next.skip(); err != nil {
		return err
	}
	if !next.valid() {
		r.isLast = true
		return nil
	}
	first, _, err := next.row()
	r.end = append(r.end[:0], first...)
	return err
}

// way checks the pages on a cursor's way, with the checksums of the leaf's rows.
func (r *rewriteCheck) way(c *cursor) error {
	for _, f := range c.stack {
		p := f.page
		if r.checked[p.id] {
			continue
		}
		r.checked[p.id] = true
		if err := c.pages.rewritable(p); err != nil {
			return err
		}
		for i := 0; i < f.count && p.flags() == flagLeaf; i++ {
			key, raw, flags, _, _ := p.leafElem(i)
			if flags != 0 {
				return r.file.damaged(r.table, key, "its element has flags")
			}
			if _, err := r.file.open(r.table, key, raw); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkDirectory checks the pages that every flush replaces: the list of tables and the freelist.
// Neither has a checksum, so they are compared with what the view read right after their commit.
func (f *fileView) checkDirectory() error {
	if p, err := f.pages.anyPage(f.pages.free); err != nil || len(p.buf) != f.freelistBytes {
		return f.pages.corrupt("page %d: the header of the freelist has changed", f.pages.free)
	}
	buckets := cursor{pages: &f.pages, root: directoryOf(f.tx)}
	for i, t := range f.db.tables {
		root, _, err := findBucket(&buckets, []byte(t.name))
		if err != nil {
			return err
		}
		if was := f.roots[i]; root.id != was.id || len(root.inline.buf) != len(was.inline.buf) {
			return f.pages.corrupt("table %q: its header has changed", t.name)
		}
		if err := buckets.rewritable(); err != nil {
			return err
		}
	}
	return nil
}

// rewritable checks the whole layout of each page on the cursor's way.
func (c *cursor) rewritable() error {
	for _, f := range c.stack {
		if err := c.pages.rewritable(f.page); err != nil {
			return err
		}
	}
	return nil
}

// rewritable checks that the rows of a page follow each other without gaps and in order, and that
// they need all of its overflow.
func (m *mapped) rewritable(p page) error {
	var before []byte
	end := p.rowStart()
	for i := range p.count() {
		var key, value []byte
		var start uint64
		if p.flags() == flagLeaf {
			key, value, _, start, _ = p.leafElem(i)
		} else {
			key, _, start, _ = p.branchElem(i)
		}
		if start != end || bytes.Compare(key, before) <= 0 {
			return m.corrupt("page %d: element %d of %d is outside its place or out of order", p.id, i, p.count())
		}
		before, end = key, end+uint64(len(key)+len(value))
	}
	if uint64(len(p.buf))-end > m.pageSize {
		return m.corrupt("page %d: runs on for %d pages, but its rows end after %d bytes", p.id, p.overflow(), end)
	}
	return nil
}
