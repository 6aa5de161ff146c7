package store

import (
	"bytes"
	"hash/crc32"

	"go.etcd.io/bbolt"
)

// BoltPages reads the buckets of any bbolt file as a DB reads its tables, and trusts no page
// (cursor.go). The checksums of the rows are left to the caller. Use it within Guarded, and only
// while its transaction is open. It sees the last commit, never the changes of that transaction.
type BoltPages struct {
	tx      *bbolt.Tx
	pages   mapped
	buckets cursor
}

// NewBoltPages returns the pages that tx sees.
func NewBoltPages(tx *bbolt.Tx) *BoltPages {
	p := &BoltPages{tx: tx, pages: newMapped(tx)}
	p.buckets = cursor{pages: &p.pages, root: directoryOf(tx), stack: make([]frame, 0, 2)}
	return p
}

// BoltBucket is one bucket of BoltPages.
type BoltBucket struct {
	pages *mapped
	root  treeRoot
}

// Directory returns the bucket whose keys are the names of all others.
func (p *BoltPages) Directory() BoltBucket { return BoltBucket{&p.pages, p.buckets.root} }

// Bucket returns a bucket of which the caller notices missing rows by itself. A missing bucket is
// ErrCorrupt. In a writable transaction, Bucket checks the pages that rows at its end would replace.
func (p *BoltPages) Bucket(name []byte) (BoltBucket, error) {
	b, _, err := p.find(name)
	return b, err
}

// WholeBucket is Bucket, and also makes sure that no damaged page number hides rows. That needs
// RecordEnds: without it, a bucket's header could lead to a part of its tree.
func (p *BoltPages) WholeBucket(name []byte) (b BoltBucket, err error) {
	p.readFreelist()
	b, recorded, err := p.find(name)
	if err != nil {
		return BoltBucket{}, err
	}
	if b.root.depth, err = p.pages.depth(b.root); err != nil || recorded == 0 {
		return b, err
	}
	c := b.Cursor()
	first, _, err := c.First()
	if err != nil {
		return BoltBucket{}, err
	}
	last, _, err := c.current(c.rows.last())
	if err == nil && sumOfEnds(first, last) != recorded {
		err = &CorruptError{Path: p.pages.path, Table: string(name), Key: bytes.Clone(last), Detail: "its first or last row is not the one that was written"}
	}
	return b, err
}

// RecordEnds stores a checksum of a bucket's first and last key, for WholeBucket. Call it after
// the last change of a transaction. The checksum takes the place of bbolt's sequence number.
func RecordEnds(b *bbolt.Bucket) error {
	first, _ := b.Cursor().First()
	last, _ := b.Cursor().Last()
	return b.SetSequence(sumOfEnds(first, last))
}

// sumOfEnds is never 0, not even with one flipped bit.
func sumOfEnds(first, last []byte) uint64 {
	const recorded = 3 << 32
	return recorded | uint64(crc32.Update(crc32.Checksum(first, castagnoli), castagnoli, last))
}

func (p *BoltPages) find(name []byte) (b BoltBucket, sequence uint64, err error) {
	b.pages = &p.pages
	if b.root, sequence, err = findBucket(&p.buckets, name); err != nil || !p.tx.Writable() {
		return b, sequence, err
	}
	if err := p.buckets.rewritable(); err != nil {
		return b, 0, err
	}
	end := cursor{pages: b.pages, root: b.root}
	if err := end.last(); err != nil {
		return b, 0, err
	}
	return b, sequence, end.rewritable()
}

// readFreelist lets cursors refuse free pages, if the file has a freelist.
func (p *BoltPages) readFreelist() {
	if p.pages.unused != nil {
		return
	}
	committed := uint64(p.tx.ID())
	if p.tx.Writable() {
		committed--
	}
	p.pages.unused = freelist(nil)
	p.pages.findFreelist(committed)
	if p.pages.free == 0 {
		return
	}
	if free, err := p.pages.freelist(); err == nil { // ScrubBolt reports a damaged freelist
		p.pages.unused = free
	}
}

// BoltCursor goes through the rows of a BoltBucket. Each move returns the row that it has reached,
// which aliases the file, or a nil key beyond either end. Begin with First or Seek, and again after
// an error or beyond the first row.
type BoltCursor struct {
	rows  cursor
	ahead readAhead
}

// Cursor returns a new cursor.
func (b BoltBucket) Cursor() *BoltCursor {
	return &BoltCursor{rows: cursor{pages: b.pages, root: b.root, stack: make([]frame, 0, max(b.root.depth, 3))}}
}

// First moves to the first row.
func (c *BoltCursor) First() (key, value []byte, err error) { return c.current(c.rows.first()) }

// Next moves to the next row.
func (c *BoltCursor) Next() (key, value []byte, err error) { return c.current(c.rows.next()) }

// Prev moves to the row before.
func (c *BoltCursor) Prev() (key, value []byte, err error) { return c.current(c.rows.prev()) }

// Seek moves to the first row whose key is target or greater. A damaged key can send the search
// astray, and then the search ends beside that key. So check both neighbours of a missing row.
func (c *BoltCursor) Seek(target []byte) (key, value []byte, err error) {
	_, err = c.rows.seek(target)
	return c.current(err)
}

// current returns the row after a move, or the error of the move.
func (c *BoltCursor) current(moving error) (key, value []byte, err error) {
	if moving != nil || !c.rows.valid() {
		return nil, nil, moving
	}
	key, value, err = c.rows.row()
	c.ahead.note(c.rows.pages.data, value)
	return key, value, err
}
