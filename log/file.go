package log

import (
	"encoding/binary"
	"fmt"
	"sort"

	"go.etcd.io/bbolt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// file reads records of one segment within one transaction. The zero file is
// closed. All but open and close must be called within guarded.
type file struct {
	segment *segment
	tx      *bbolt.Tx
	pages   *store.BoltPages
	header  header
	cursor  *store.BoltCursor // of the records
	chunk   chunk             // verified; empty before the first load
}

func (f *file) open(s *segment) error {
	tx, err := s.begin()
	if err != nil {
		return err
	}
	if err := guarded(s.path, func() error { return f.read(s, tx) }); err != nil {
		s.end(tx)
		return err
	}
	f.tx = tx
	return nil
}

// read finds the header and the records that a transaction has begun with.
func (f *file) read(s *segment, tx *bbolt.Tx) error {
	pages := store.NewBoltPages(tx)
	h, err := s.readHeader(pages)
	if err != nil {
		return err
	}
	records, err := pages.Bucket(bucketRecords)
	if err != nil {
		return err
	}
	f.segment, f.pages, f.header, f.cursor = s, pages, h, records.Cursor()
	f.chunk.ends = f.chunk.ends[:0]
	return nil
}

func (f *file) close() {
	if f.tx != nil {
		f.segment.end(f.tx)
		f.segment, f.tx, f.pages, f.cursor = nil, nil, nil, nil
		f.chunk.body, f.chunk.ends = nil, f.chunk.ends[:0]
	}
}

// record returns the record at p. It aliases the file's pages or, of a packed segment, memory
// that the next load uses again.
func (f *file) record(p event.Position) (r Record, err error) {
	err = f.decode(p, &r)
	return r, err
}

// decode is record without a copy of the result.
func (f *file) decode(p event.Position, r *Record) error {
	if !f.chunk.contains(p) {
		if err := f.load(p); err != nil {
			return err
		}
	}
	if err := f.chunk.decode(p, r); err != nil {
		return unreadable(f.segment.path, string(bucketRecords), positionKey(f.chunk.first), err)
	}
	return nil
}

// load makes the chunk with p the current one. There is no gap between chunks:
// the one beside the last must go on where that ended.
func (f *file) load(p event.Position) error {
	key, value, err := f.move(p)
	f.chunk.ends = f.chunk.ends[:0]
	if err != nil {
		return err
	}
	if key == nil {
		return f.hole(p)
	}
	if err := decodeRow(&f.chunk, key, value, &f.header); err != nil {
		f.chunk.ends = f.chunk.ends[:0]
		return corrupt(f.segment.path, string(bucketRecords), key, err.Error())
	}
	if !f.chunk.contains(p) {
		f.chunk.ends = f.chunk.ends[:0]
		return f.hole(p)
	}
	return nil
}

// move returns the row that must have p.
func (f *file) move(p event.Position) (key, value []byte, err error) {
	switch {
	case len(f.chunk.ends) > 0 && p == f.chunk.last()+1:
		return f.cursor.Next()
	case len(f.chunk.ends) > 0 && p == f.chunk.first-1:
		return f.cursor.Prev()
	}
	key, value, err = f.cursor.Seek(positionKey(p))
	if err != nil || len(key) == 8 && binary.BigEndian.Uint64(key) == uint64(p) {
		return key, value, err
	}
	return f.cursor.Prev()
}

func (f *file) hole(p event.Position) error {
	return corrupt(f.segment.path, string(bucketRecords), positionKey(p), fmt.Sprintf("position %d is missing", p))
}

// search returns the first position in [lo, hi] whose stamp is at least stamp,
// hi+1 if there is none.
func (f *file) search(lo, hi event.Position, stamp int64) (event.Position, error) {
	var failed error
	n := sort.Search(int(hi-lo)+1, func(i int) bool {
		if failed != nil {
			return true
		}
		r, err := f.record(lo + event.Position(i))
		failed = err
		return err != nil || r.Stamp >= stamp
	})
	return lo + event.Position(n), failed
}

// scanRecords calls fn for each record in [lo, hi] with its bytes as they stand
// in the chunk. Both are valid during the call.
func (f *file) scanRecords(lo, hi event.Position, fn func(r *Record, frame []byte) error) error {
	var r Record // one for all: fn makes it escape
	for p := lo; p <= hi; p++ {
		var err error
		if r, err = f.record(p); err != nil {
			return err
		}
		if err := fn(&r, f.chunk.frame(p)); err != nil {
			return err
		}
	}
	return nil
}

// writerFile returns the file as it was when a transaction that writes began. It needs no close. A
// writer calls it first, because it checks the pages that a new header and new records replace.
func (s *segment) writerFile(tx *bbolt.Tx) (*file, error) {
	f := &file{}
	return f, f.read(s, tx)
}
