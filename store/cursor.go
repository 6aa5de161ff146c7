package store

import (
	"bytes"
	"slices"
)

// treeRoot is where the tree of one bucket begins.
type treeRoot struct {
	id     pageID // 0: inline
	inline page
	depth  int // how many pages lie on the way to each row; 0: not checked
}

// cursor goes through the rows of one bucket in a file's memory map. The zero
// cursor with its first two fields set is ready to use. After an error it must
// not be used.
type cursor struct {
	pages *mapped
	root  treeRoot
	stack []frame // the branch pages on the way, then the leaf
}

// usualDepth is how many pages lie on the way to a row in a large table.
const usualDepth = 5

// frame is a page on the way to the current row and the element in use. In the
// leaf it may be the count, beyond the last row.
type frame struct {
	page  page
	i     int
	count int // as it was checked: the page's own may be damaged while a cursor stands here
}

func (c *cursor) leaf() *frame { return &c.stack[len(c.stack)-1] }

// valid tells whether the cursor is at a row.
func (c *cursor) valid() bool {
	f := c.leaf()
	return f.i >= 0 && f.i < f.count
}

// row returns the current row. The cursor must be valid.
func (c *cursor) row() (key, raw []byte, err error) {
	f := c.leaf()
	key, raw, flags, start, ok := f.page.leafElem(f.i)
	// An element with a damaged offset may point to another row, whose checksum matches.
	if !ok || start != f.page.startOf(f.i) || (flags != 0 && flags != flagBucket) {
		return nil, nil, c.pages.corrupt("page %d: element %d of %d is outside its place or has flags %#x",
			f.page.id, f.i, f.count, flags)
	}
	return key, raw, nil
}

// begin puts the root page on the stack.
func (c *cursor) begin() (err error) {
	p := c.root.inline
	if c.root.id != 0 {
		p, err = c.pages.page(c.root.id)
	} else {
		err = c.pages.layout(p)
	}
	if err != nil {
		return err
	}
	c.stack = append(c.stack[:0], frame{page: p, count: p.count()})
	return nil
}

// push goes down into the current element of the branch page on top.
func (c *cursor) push() error {
	f := c.leaf()
	if len(c.stack) > maxDepth {
		return c.pages.corrupt("page %d: tree is too deep", f.page.id)
	}
	p, err := c.pages.child(f.page, f.i)
	if err != nil {
		return err
	}
	// The first page below the right one begins with the same key.
	if isLeaf := p.flags() == flagLeaf; c.root.depth != 0 && isLeaf != (len(c.stack)+1 == c.root.depth) {
		return c.pages.corrupt("page %d does not lie at its depth below page %d", p.id, f.page.id)
	}
	c.stack = append(c.stack, frame{page: p, count: p.count()})
	return nil
}

// seek moves to the first row whose key is key or greater. It is exact if that
// is key. The cursor is not valid if there is no such row.
func (c *cursor) seek(key []byte) (exact bool, err error) {
	if exact, err = c.descend(key); err != nil {
		return false, err
	}
	return exact, c.skip()
}

// descend is seek, but it stays in the leaf where key belongs, even beyond the last row.
func (c *cursor) descend(key []byte) (exact bool, err error) {
	if err := c.begin(); err != nil {
		return false, err
	}
	for {
		f := c.leaf()
		if f.i, err = c.pages.search(f.page, key); err != nil {
			return false, err
		}
		at, err := c.at(f, key)
		if err != nil || f.page.flags() == flagLeaf {
			return at, err
		}
		if !at && f.i > 0 {
			f.i-- // the child whose keys begin before key
		}
		if err := c.push(); err != nil {
			return false, err
		}
	}
}

// upTo returns another cursor, which has only the first pages of this one's way.
func (c *cursor) upTo(depth int) *cursor {
	return &cursor{pages: c.pages, root: c.root, stack: slices.Clone(c.stack[:depth])}
}

// at tells whether a frame's element has this key.
func (c *cursor) at(f *frame, key []byte) (bool, error) {
	if f.i == f.count {
		return false, nil
	}
	k, err := c.pages.key(f.page, f.i)
	return err == nil && bytes.Equal(k, key), err
}

// first and last move to the table's ends. The cursor is not valid if the table
// is empty.
func (c *cursor) first() error {
	if err := c.begin(); err != nil {
		return err
	}
	return c.leftmost()
}

func (c *cursor) last() error {
	if err := c.begin(); err != nil {
		return err
	}
	c.toEnd()
	return c.rightmost()
}

// next moves to the next row.
func (c *cursor) next() error {
	c.leaf().i++
	return c.skip()
}

// skip leaves a leaf whose rows are used up for the next leaf, if there is one.
func (c *cursor) skip() error {
	if c.valid() {
		return nil
	}
	for n := len(c.stack) - 2; n >= 0; n-- {
		if f := &c.stack[n]; f.i+1 < f.count {
			f.i++
			c.stack = c.stack[:n+1]
			return c.leftmost()
		}
	}
	return nil
}

// prev moves to the row before.
func (c *cursor) prev() error {
	f := c.leaf()
	f.i--
	if f.i >= 0 {
		return nil
	}
	for n := len(c.stack) - 2; n >= 0; n-- {
		if f := &c.stack[n]; f.i > 0 {
			f.i--
			c.stack = c.stack[:n+1]
			return c.rightmost()
		}
	}
	return nil
}

// leftmost goes down from the top of the stack to a leaf's first row.
func (c *cursor) leftmost() error {
	for c.leaf().page.flags() == flagBranch {
		if err := c.push(); err != nil {
			return err
		}
	}
	return nil
}

// rightmost goes down from the current element of the top of the stack to a
// leaf's last row.
func (c *cursor) rightmost() error {
	for c.leaf().page.flags() == flagBranch {
		if err := c.push(); err != nil {
			return err
		}
		c.toEnd()
	}
	return nil
}

// toEnd moves to the last element of the page on top.
func (c *cursor) toEnd() { c.leaf().i = c.leaf().count - 1 }
