package store

import (
	"bytes"
	"cmp"
	"fmt"
	"unsafe"

	"go.etcd.io/bbolt"
)

// mapped reads the pages of one state of the file in bbolt's memory map. bbolt's
// own cursors trust every page: a damaged page number sends them to the wrong rows or
// round in circles, a damaged key or count hides rows. The cursor here checks each page
// against the branch above it.
//
// Touching the map faults where the file is cut or the disk fails: callers stand
// under recoverCorrupt.
type mapped struct {
	path      string
	data      []byte // all pages of this state
	pageSize  uint64
	highWater pageID
	free      pageID // of the freelist; 0: there is none, or its meta page is damaged
	// unused has the pages on the freelist. It is nil if the freelist is missing, damaged or not read.
	unused interface{ has(pageID) bool }
}

// newMapped returns the pages that tx sees, without its own changes. They are valid while tx is
// open: the map does not move, and bbolt does not reuse the pages.
func newMapped(tx *bbolt.Tx) mapped {
	info := tx.DB().Info()
	// Info returns, as a number, the address of a map that the garbage collector does
	// not own.
	base := *(**byte)(unsafe.Pointer(&info.Data))
	pageSize := uint64(info.PageSize)
	return mapped{
		path:      tx.DB().Path(),
		data:      unsafe.Slice(base, tx.Size()),
		pageSize:  pageSize,
		highWater: uint64(tx.Size()) / pageSize,
	}
}

// directoryOf returns the root of the bucket whose rows are the other buckets.
func directoryOf(tx *bbolt.Tx) treeRoot { return treeRoot{id: uint64(tx.Cursor().Bucket().Root())} }

// checkMetas checks both meta pages, while no commit is under way. If the newer one is damaged,
// bbolt begins a transaction from the older one, and so undoes the last commit without a word.
func (m *mapped) checkMetas() error {
	for i := range uint64(2) {
		if _, _, err := parseMeta(m.data[i*m.pageSize:]); err != nil {
			return m.corrupt("meta page %d: %v", i, err)
		}
	}
	return nil
}

// findFreelist sets m.free to the freelist of a commit, if a meta page still describes that commit.
func (m *mapped) findFreelist(txid uint64) {
	for i := range uint64(2) {
		if meta, _, err := parseMeta(m.data[i*m.pageSize:]); err == nil && meta.txid == txid && meta.freelist != noFreelist {
			m.free = meta.freelist
		}
	}
}

// freelist returns the free pages. It aliases the map.
func (m *mapped) freelist() (freelist, error) {
	p, err := m.anyPage(m.free)
	if err != nil {
		return nil, err
	}
	free, err := parseFreelist(p)
	if err != nil {
		return nil, m.corrupt("%v", err)
	}
	return free, nil
}

// page returns page id of a tree with its overflow, if its header is sound.
func (m *mapped) page(id pageID) (page, error) {
	// A free page may be an outdated copy of the right page, with the same first key and valid checksums.
	if m.unused != nil && m.unused.has(id) {
		return page{}, m.corrupt("page %d is referred to but is free", id)
	}
	p, err := m.anyPage(id)
	if err != nil {
		return page{}, err
	}
	return p, m.layout(p)
}

// anyPage returns page id with its overflow, whatever its kind.
func (m *mapped) anyPage(id pageID) (page, error) {
	if id < 2 || id >= m.highWater {
		return page{}, m.corrupt("page %d is referred to but pages are [2, %d)", id, m.highWater)
	}
	p := page{id: id, buf: m.data[id*m.pageSize:]}
	n := uint64(p.overflow())
	if got := native.Uint64(p.buf); got != id || id+n >= m.highWater {
		return page{}, m.corrupt("page %d says that it is page %d and runs on for %d", id, got, n)
	}
	p.buf = p.buf[: (1+n)*m.pageSize : (1+n)*m.pageSize]
	return p, nil
}

// layout checks a page's kind, and its count by where its rows start.
func (m *mapped) layout(p page) error {
	start, ok := p.rowStart(), false
	switch {
	case p.flags() == flagBranch && p.count() > 0:
		_, _, start, ok = p.branchElem(0)
	case p.flags() == flagLeaf && p.count() > 0:
		_, _, _, start, ok = p.leafElem(0)
	default: // bbolt stores an empty table inline, as a leaf that is only a header
		ok = p.flags() == flagLeaf && len(p.buf) == pageHeader
	}
	if !ok || start != p.rowStart() {
		return m.corrupt("page %d: flags %#x, %d elements that do not fit its rows", p.id, p.flags(), p.count())
	}
	return nil
}

// key returns key i of a page of either kind.
func (m *mapped) key(p page, i int) ([]byte, error) {
	var key []byte
	var ok bool
	if p.flags() == flagLeaf {
		key, _, _, _, ok = p.leafElem(i)
	} else {
		key, _, _, ok = p.branchElem(i)
	}
	if !ok {
		return nil, m.corrupt("page %d: element %d of %d is outside", p.id, i, p.count())
	}
	return key, nil
}

// child returns the page below element i of a branch page, whose first key must
// be the element's: bbolt sets it whenever it writes the page below.
func (m *mapped) child(parent page, i int) (page, error) {
	key, id, _, ok := parent.branchElem(i)
	if !ok {
		return page{}, m.corrupt("page %d: element %d of %d is outside", parent.id, i, parent.count())
	}
	p, err := m.page(id)
	if err != nil {
		return page{}, err
	}
	first, err := m.key(p, 0)
	if err != nil {
		return page{}, err
	}
	if !bytes.Equal(first, key) {
		return page{}, m.corrupt("page %d does not begin with the key that page %d gives it", id, parent.id)
	}
	return p, nil
}

// depth returns how many pages lie on the way to each row of a tree. One damaged page number cannot
// shorten both the way to the first row and the way to the last.
func (m *mapped) depth(root treeRoot) (int, error) {
	if root.id == 0 {
		return 1, nil
	}
	left, right := root.id, root.id
	for depth := 1; depth <= maxDepth; depth++ {
		l, leftErr := m.anyPage(left)
		r, rightErr := m.anyPage(right)
		if err := cmp.Or(leftErr, rightErr); err != nil {
			return 0, err
		}
		if l.flags() == flagLeaf && r.flags() == flagLeaf {
			return depth, nil
		}
		if l.flags() != flagBranch || r.flags() != flagBranch || r.count() == 0 {
			break
		}
		_, left, _, _ = l.branchElem(0)
		_, right, _, _ = r.branchElem(r.count() - 1)
	}
	return 0, m.corrupt("page %d: the first and the last leaf of its tree do not lie equally deep", root.id)
}

// search returns the index of the first key of a page that is not less than
// key, which may be the page's count.
func (m *mapped) search(p page, key []byte) (int, error) {
	lo, hi := 0, p.count()
	for lo < hi {
		mid := int(uint(lo+hi) / 2)
		k, err := m.key(p, mid)
		if err != nil {
			return 0, err
		}
		if bytes.Compare(k, key) < 0 {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo, nil
}

func (m *mapped) corrupt(format string, args ...any) error {
	return &CorruptError{Path: m.path, Detail: fmt.Sprintf(format, args...)}
}
