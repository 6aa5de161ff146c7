package store

import (
	"bytes"
	"context"
)

// The states of a page during a walk.
const (
	pageUnknown byte = iota
	pageFree
	pageUsed     // used, and so are exactly its overflow pages
	pageLeafHead // used by a leaf that was not read: its overflow is unknown
)

// maxDepth is far above the depth of any bbolt tree.
const maxDepth = 32

// walker goes through all pages of one state of a file.
type walker struct {
	*boltFile
	ctx   context.Context
	deep  bool    // read leaf pages too
	row   RowFunc // nil: rows are not wanted
	known []byte  // by page: one of the constants above
	bufs  [maxDepth + 1][]byte
}

// walk visits every tree of the file and accounts for every page. Rows come in the
// order of their buckets' names, and in each bucket in that of their keys.
func (f *boltFile) walk(ctx context.Context, deep bool, row RowFunc) error {
	return f.walker(ctx, deep, row).all()
}

func (w *walker) all() error {
	if w.meta.freelist == noFreelist {
		return w.trees()
	}
	if err := w.freelist(); err != nil {
		return err
	}
	if err := w.trees(); err != nil {
		return err
	}
	return w.account()
}

func (f *boltFile) walker(ctx context.Context, deep bool, row RowFunc) *walker {
	return &walker{boltFile: f, ctx: ctx, deep: deep, row: row, known: make([]byte, f.meta.highWater)}
}

// trees visits every tree of the file.
func (w *walker) trees() error {
	all := &bucketWalk{root: true}
	if err := w.tree(w.meta.root, all); err != nil {
		return err
	}
	for _, b := range all.found {
		if err := w.bucket(b); err != nil {
			return err
		}
	}
	return nil
}

// use marks a page with its overflow.
func (w *walker) use(id pageID, overflow uint32, as byte) error {
	for i := range uint64(overflow) + 1 {
		if id+i < 2 || id+i >= uint64(len(w.known)) {
			return w.corrupt("page %d is used, pages are [2, %d)", id+i, len(w.known))
		}
		if w.known[id+i] != pageUnknown {
			return w.corrupt("page %d is used twice or free", id+i)
		}
		w.known[id+i] = as
	}
	return nil
}

// freelist marks the free pages.
func (w *walker) freelist() error {
	p, err := w.read(w.meta.freelist, nil)
	if err != nil {
		return err
	}
	ids, err := parseFreelist(p)
	if err != nil {
		return w.corrupt("%v", err)
	}
	if err := w.use(p.id, p.overflow(), pageUsed); err != nil {
		return err
	}
	last := pageID(0)
	for i := range ids.len() {
		id := ids.at(i)
		if id <= last {
			return w.corrupt("freelist: page %d follows page %d", id, last)
		}
		if err := w.use(id, 0, pageFree); err != nil {
			return err
		}
		last = id
	}
	return nil
}

// bucketWalk is the walk through one bucket.
type bucketWalk struct {
	bucket string
	root   bool          // the bucket of buckets
	found  []foundBucket // filled if root, in the order of their names
	depth  int           // levels of branch pages
}

// foundBucket is a bucket whose rows are still to be visited.
type foundBucket struct {
	name   string
	root   pageID // 0: it is small and lies inline
	inline page
}

// tree visits the tree below page root. All leaves of a bbolt tree have the
// same depth; the leftmost one tells it.
func (w *walker) tree(root pageID, t *bucketWalk) error {
	for id := root; ; t.depth++ {
		p, err := w.readPart(id, w.bufs[0])
		if err != nil {
			return err
		}
		w.bufs[0] = p.buf
		if p.flags() == flagLeaf {
			break
		}
		if p.flags() != flagBranch || t.depth == maxDepth {
			return w.corrupt("page %d: flags %#x at depth %d", id, p.flags(), t.depth)
		}
		if p, err = w.read(id, p.buf); err != nil {
			return err
		}
		var ok bool
		if _, id, _, ok = p.branchElem(0); !ok {
			return w.outside(p, 0)
		}
	}
	return w.node(t, root, 0, nil, nil)
}

// node visits the page id at a depth. Its keys must be in [lo, hi); nil is
// unbounded. The first one must be lo: bbolt sets the key in the branch above
// whenever it writes a page.
func (w *walker) node(t *bucketWalk, id pageID, depth int, lo, hi []byte) error {
	if err := w.ctx.Err(); err != nil {
		return err
	}
	leaf := depth == t.depth
	if leaf && !w.deep && !t.root {
		return w.use(id, 0, pageLeafHead)
	}
	p, err := w.read(id, w.bufs[depth])
	if err != nil {
		return err
	}
	w.bufs[depth] = p.buf
	if err := w.use(id, p.overflow(), pageUsed); err != nil {
		return err
	}
	if p.count() == 0 && depth > 0 {
		return w.corrupt("page %d: is empty", id)
	}
	if leaf {
		return w.leaf(t, p, lo, hi)
	}
	if p.flags() != flagBranch || p.count() == 0 {
		return w.corrupt("page %d: flags %#x, %d elements, want a branch", id, p.flags(), p.count())
	}
	var before []byte
	start := p.rowStart()
	for i := range p.count() {
		key, child, at, ok := p.branchElem(i)
		if !ok || at != start {
			return w.outside(p, i)
		}
		if err := w.inOrder(id, i, key, lo, hi, before); err != nil {
			return err
		}
		bound := hi
		if i+1 < p.count() {
			if bound, _, _, ok = p.branchElem(i + 1); !ok {
				return w.outside(p, i+1)
			}
		}
		if err := w.node(t, child, depth+1, key, bound); err != nil {
			return err
		}
		before, start = key, start+uint64(len(key))
	}
	return nil
}

func (w *walker) outside(p page, i int) error {
	return w.corrupt("page %d: element %d of %d is outside its place", p.id, i, p.count())
}

// inOrder checks key i of a page against the page's bounds and the key before.
func (w *walker) inOrder(id pageID, i int, key, lo, hi, before []byte) error {
	switch {
	case len(key) == 0,
		i == 0 && lo != nil && !bytes.Equal(key, lo),
		i > 0 && bytes.Compare(key, before) <= 0,
		hi != nil && bytes.Compare(key, hi) >= 0:
		return w.corrupt("page %d: key of element %d is out of order", id, i)
	}
	return nil
}

// leaf visits the rows of a leaf page, whose keys must be in [lo, hi).
func (w *walker) leaf(t *bucketWalk, p page, lo, hi []byte) error {
	if p.flags() != flagLeaf {
		return w.corrupt("page %d: flags %#x, want a leaf", p.id, p.flags())
	}
	var before []byte
	start := p.rowStart()
	for i := range p.count() {
		key, value, flags, at, ok := p.leafElem(i)
		if !ok || at != start {
			return w.outside(p, i)
		}
		if err := w.inOrder(p.id, i, key, lo, hi, before); err != nil {
			return err
		}
		var err error
		switch {
		case t.root:
			err = w.find(t, key, value, flags)
		case flags != 0:
			err = w.corrupt("page %d: leaf element %d has flags %#x", p.id, i, flags)
		case w.row != nil:
			err = w.row(t.bucket, key, value)
		}
		if err != nil {
			return err
		}
		before, start = key, start+uint64(len(key)+len(value))
	}
	return nil
}

// find notes a bucket for later. The buffer with its header is used again until then.
func (w *walker) find(t *bucketWalk, name, value []byte, flags uint32) error {
	if flags != flagBucket || len(value) < bucketHeader {
		return w.corrupt("bucket %q: flags %#x, %d bytes", name, flags, len(value))
	}
	b := foundBucket{name: string(name), root: native.Uint64(value)}
	if b.root == 0 {
		b.inline.buf = bytes.Clone(value[bucketHeader:])
		if len(b.inline.buf) < pageHeader || native.Uint64(b.inline.buf) != 0 {
			return w.corrupt("bucket %q: bad inline page", name)
		}
	}
	t.found = append(t.found, b)
	return nil
}

// bucket visits the rows of a bucket.
func (w *walker) bucket(b foundBucket) error {
	t := &bucketWalk{bucket: b.name}
	if b.root == 0 {
		return w.leaf(t, b.inline, nil, nil)
	}
	return w.tree(b.root, t)
}

// account checks that every page is used or free. Only the overflow of leaves
// that were not read may still be unknown: it must fill each gap exactly. So a
// free page that is missing from the freelist, or a used one that is on it in
// its place, is noticed without reading the leaves.
func (w *walker) account() error {
	for id := pageID(2); id < uint64(len(w.known)); id++ {
		head := w.known[id] == pageLeafHead
		start := id
		for id+1 < uint64(len(w.known)) && w.known[id+1] == pageUnknown {
			id++
		}
		gap := id - start
		if w.known[start] == pageUnknown || (gap > 0 && !head) {
			return w.corrupt("page %d is neither used nor free", id)
		}
		if gap == 0 {
			continue
		}
		p, err := w.readPart(start, w.bufs[0])
		if err != nil {
			return err
		}
		w.bufs[0] = p.buf
		if p.flags() != flagLeaf || uint64(p.overflow()) != gap {
			return w.corrupt("page %d: flags %#x, runs on for %d pages, want a leaf with %d",
				start, p.flags(), p.overflow(), gap)
		}
	}
	return nil
}
