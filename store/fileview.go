package store

import (
	"bytes"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"go.etcd.io/bbolt"
)

// fileView is one durable state of the file. A bbolt read transaction, which
// everybody shares who reads that state, keeps its pages as they are; the
// count of references ensures that it stays open. A nil one has no rows: it is that of a
// database in memory.
type fileView struct {
	db    *DB
	tx    *bbolt.Tx
	pages mapped
	roots []treeRoot   // by Table
	refs  atomic.Int32 // raised only while above 0

	freelistBytes int      // the size of the freelist's pages; 0 if they are damaged
	largeKeys     sync.Map // the keys of the large rows that were checked, by the address of their value
}

// openFileView begins a read transaction on the last commit, with one reference. No commit may be under way.
func (db *DB) openFileView() (f *fileView, err error) {
	defer recoverCorrupt(&err, db.path, debug.SetPanicOnFault(true))
	tx, err := db.bolt.Begin(false)
	if err != nil {
		return nil, ioError("begin reading", db.path, err)
	}
	f = &fileView{db: db, tx: tx, pages: newMapped(tx), roots: make([]treeRoot, len(db.tables))}
	f.refs.Store(1)
	if err := f.load(); err != nil {
		_ = tx.Rollback()
		return nil, err
	}
	db.views.add(f)
	return f, nil
}

// load finds the free pages and the tables.
func (f *fileView) load() (err error) {
	if err := f.pages.checkMetas(); err != nil {
		return err
	}
	f.pages.findFreelist(uint64(f.tx.ID()))
	if free, err := f.pages.freelist(); err == nil { // a flush, Check and Scrub report a damaged freelist
		f.pages.unused = free.set(f.pages.highWater)
	}
	if p, err := f.pages.anyPage(f.pages.free); err == nil {
		f.freelistBytes = len(p.buf)
	}
	buckets := cursor{pages: &f.pages, root: directoryOf(f.tx)}
	for i, t := range f.db.tables {
		if f.roots[i], _, err = findBucket(&buckets, []byte(t.name)); err != nil {
			return err
		}
		if f.roots[i].depth, err = f.pages.depth(f.roots[i]); err != nil {
			return err
		}
	}
	return nil
}

// openViews are the states of the file that somebody reads.
type openViews struct {
	mu    sync.Mutex
	ended map[*fileView]chan struct{} // closed when the view leaves
}

func (s *openViews) add(f *fileView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended == nil {
		s.ended = map[*fileView]chan struct{}{}
	}
	s.ended[f] = make(chan struct{})
}

func (s *openViews) remove(f *fileView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.ended[f])
	delete(s.ended, f)
}

// before returns a channel for each state older than f, which is closed when nobody reads that state.
func (s *openViews) before(f *fileView) (ends []<-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for other, ended := range s.ended {
		if other.tx.ID() < f.tx.ID() {
			ends = append(ends, ended)
		}
	}
	return ends
}

// findBucket returns where the tree of a bucket begins, and the bucket's sequence number.
func findBucket(buckets *cursor, name []byte) (root treeRoot, sequence uint64, err error) {
	exact, err := buckets.seek(name)
	if err != nil {
		return treeRoot{}, 0, err
	}
	if !exact {
		return treeRoot{}, 0, buckets.pages.corrupt("table %q is missing", string(name))
	}
	_, raw, err := buckets.row()
	switch {
	case err != nil:
		return treeRoot{}, 0, err
	case len(raw) == bucketHeader && native.Uint64(raw) != 0:
		root.id = native.Uint64(raw)
	case len(raw) >= bucketHeader+pageHeader && native.Uint64(raw) == 0 && native.Uint64(raw[bucketHeader:]) == 0:
		root.inline = page{buf: raw[bucketHeader:]}
		err = buckets.pages.layout(root.inline)
	default:
		return treeRoot{}, 0, buckets.pages.corrupt("table %q: bad header of %d bytes", string(name), len(raw))
	}
	return root, native.Uint64(raw[8:]), err
}

func (f *fileView) retain() {
	if f != nil {
		f.refs.Add(1)
	}
}

// release gives a reference back. The last one ends the transaction.
func (f *fileView) release() {
	if f == nil || f.refs.Add(-1) > 0 {
		return
	}
	f.db.views.remove(f)
	_ = f.tx.Rollback() // fails only where the transaction has ended
}

// cursor returns a cursor for a table, with the stack of another that is no
// longer in use.
func (f *fileView) cursor(t Table, stack []frame) cursor {
	return cursor{pages: &f.pages, root: f.roots[t], stack: stack[:0]}
}

// get reads a row. The value aliases the file and is valid as long as the view
// is retained. stack is memory for the cursor. It sets found, which may be nil.
func (f *fileView) get(t Table, key []byte, stack []frame, found *place) (value []byte, _ []frame, err error) {
	if f == nil {
		return nil, stack, nil
	}
	defer recoverCorrupt(&err, f.db.path, debug.SetPanicOnFault(true))
	c := f.cursor(t, stack)
	exact, err := c.seek(key)
	switch {
	case err != nil:
		return nil, c.stack, err
	case !exact:
		return nil, c.stack, f.absent(t, key, &c, found)
	}
	k, raw, err := c.row()
	if err == nil {
		value, err = f.open(t, k, raw)
	}
	if err == nil {
		found.set(t, k, nil, raw)
	}
	return value, c.stack, err
}

// getAt is get for a key whose place is known.
func (f *fileView) getAt(p *place) (value []byte, err error) {
	if p.raw == nil {
		return nil, nil
	}
	defer recoverCorrupt(&err, f.db.path, debug.SetPanicOnFault(true))
	return f.open(p.table, p.lo, p.raw)
}

// seek moves a cursor to the first row whose key is key or greater. Call it
// under recoverCorrupt.
func (f *fileView) seek(t Table, key []byte, c *cursor) error {
	exact, err := c.seek(key)
	if err != nil || exact {
		return err
	}
	if err := f.absent(t, key, c, nil); err != nil {
		return err
	}
	_, err = c.seek(key)
	return err
}

// absent confirms that a row is not there after a seek that was not exact: that
// key lies between its neighbours, and that those are sound. A damaged key
// would hide a row otherwise, and apply would decide on that. It moves the
// cursor, and sets found, which may be nil.
func (f *fileView) absent(t Table, key []byte, c *cursor, found *place) error {
	hi, err := f.neighbour(t, key, c, 1)
	if err != nil {
		return err
	}
	if err := c.prev(); err != nil {
		return err
	}
	lo, err := f.neighbour(t, key, c, -1)
	if err == nil {
		found.set(t, lo, hi, nil)
	}
	return err
}

// neighbour checks the current row, which stands on one side of key. It returns that row's key, or nil at the table's end.
func (f *fileView) neighbour(t Table, key []byte, c *cursor, side int) ([]byte, error) {
	if !c.valid() {
		return nil, nil
	}
	k, raw, err := c.row()
	if err != nil {
		return nil, err
	}
	if bytes.Compare(k, key) != side {
		return nil, f.damaged(t, key, "its place in the table is out of order")
	}
	return k, f.checkKey(t, k, raw)
}

// largeRow is the size above which a row is read only once to confirm its key.
const largeRow = 64 << 10

// checkKey checks a row of which only the key is needed.
func (f *fileView) checkKey(t Table, key, raw []byte) error {
	large := len(raw) > largeRow
	if large {
		if known, ok := f.largeKeys.Load(&raw[0]); ok && known.(string) == string(key) {
			return nil
		}
	}
	_, err := f.open(t, key, raw)
	if err == nil && large {
		f.largeKeys.Store(&raw[0], string(key))
	}
	return err
}

// open checks a row that was read.
func (f *fileView) open(t Table, key, raw []byte) ([]byte, error) {
	value, ok := openRow(f.db.tables[t].seed, key, raw)
	if !ok {
		return nil, f.damaged(t, key, "checksum does not match")
	}
	return value, nil
}

func (f *fileView) damaged(t Table, key []byte, detail string) error {
	return &CorruptError{
		Path: f.db.path, Table: f.db.tables[t].name, Key: bytes.Clone(key), Detail: detail,
	}
}
