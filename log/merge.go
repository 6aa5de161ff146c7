package log

import (
	"bytes"
	"fmt"

	"go.etcd.io/bbolt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// mergePositions is how many positions of a list stand in memory before they are written. A list
// of a type may have all of a segment's.
const mergePositions = 16 << 10

// merger merges the runs of a segment into one bucket, list by list. It can stop
// after any list and go on in a later transaction, so that a segment with
// millions of names does not have to stand in memory.
type merger struct {
	path    string
	first   event.Position
	last    event.Position
	done    []byte // the last list that was merged
	scratch []event.Position
	buffer  *buffer // for the rows of a step; the caller resets it
}

// step merges about maxRows more rows and reports whether that was all.
func (m *merger) step(tx *bbolt.Tx, f *file, maxRows int) (all bool, err error) {
	sources, err := m.sources(f)
	if err != nil {
		return false, err
	}
	target, err := m.target(tx, f)
	if err != nil {
		return false, err
	}
	for rows := 0; rows < maxRows; {
		list := smallest(sources)
		if list == nil {
			return true, store.RecordEnds(target)
		}
		m.done = append(m.done[:0], list...)
		n, err := m.mergeList(target, sources, m.done)
		if err != nil {
			return false, err
		}
		rows += n
	}
	return false, store.RecordEnds(target)
}

// sources returns the runs, each at its first row that is not merged yet.
func (m *merger) sources(f *file) ([]*postingRows, error) {
	runs, err := f.runs(kindRun, m.last)
	if err != nil {
		return nil, err
	}
	var start []byte
	if m.done != nil {
		start = afterList(m.done)
	}
	sources := make([]*postingRows, len(runs))
	for i, r := range runs {
		bucket, err := f.pages.WholeBucket(r.name(kindRun))
		if err != nil {
			return nil, err
		}
		sources[i] = &postingRows{path: m.path, cursor: bucket.Cursor()}
		if err := sources[i].seek(start); err != nil {
			return nil, err
		}
	}
	return sources, nil
}

// mergeList writes a list's positions out of all sources, which are in order, and moves them past it.
func (m *merger) mergeList(target *bbolt.Bucket, sources []*postingRows, list []byte) (rows int, err error) {
	write := func() error {
		n, err := putPostings(target.Put, m.buffer, list, m.scratch)
		if err != nil {
			return fmt.Errorf("merge posting lists of %s: %w", m.path, err)
		}
		rows, m.scratch = rows+n, m.scratch[:0]
		return nil
	}
	var last event.Position
	for _, s := range sources {
		for bytes.Equal(s.list(), list) {
			before := len(m.scratch)
			if m.scratch, err = decodePostings(m.scratch, s.key, s.value); err == nil && m.scratch[before] <= last {
				err = errPostings
			}
			if err != nil {
				return 0, corrupt(m.path, "run", list, err.Error())
			}
			last = m.scratch[len(m.scratch)-1]
			if len(m.scratch) >= mergePositions {
				if err := write(); err != nil {
					return 0, err
				}
			}
			if err := s.next(); err != nil {
				return 0, err
			}
		}
	}
	err = write()
	return rows, err
}

// target returns the bucket to merge into. The first step makes it anew and deletes the
// rest of an interrupted merge.
func (m *merger) target(tx *bbolt.Tx, f *file) (*bbolt.Bucket, error) {
	name := run{m.first, m.last}.name(kindMerged)
	if m.done == nil {
		if err := deleteBuckets(tx, kindMerged); err != nil {
			return nil, err
		}
	} else if _, err := f.pages.WholeBucket(name); err != nil { // new rows must not cover up damage
		return nil, err
	}
	bucket, err := tx.CreateBucketIfNotExists(name)
	if err != nil {
		return nil, fmt.Errorf("create merged run of %s: %w", m.path, err)
	}
	bucket.FillPercent = 1
	return bucket, nil
}

// deleteBuckets removes every run of a kind.
func deleteBuckets(tx *bbolt.Tx, kind byte) error {
	var found [][]byte
	cursor := tx.Cursor()
	for name, _ := cursor.Seek([]byte{kind}); len(name) > 0 && name[0] == kind; name, _ = cursor.Next() {
		found = append(found, bytes.Clone(name))
	}
	for _, name := range found {
		if err := tx.DeleteBucket(name); err != nil {
			return fmt.Errorf("delete run: %w", err)
		}
	}
	return nil
}

func smallest(sources []*postingRows) []byte {
	var least []byte
	for _, s := range sources {
		if list := s.list(); list != nil && (least == nil || bytes.Compare(list, least) < 0) {
			least = list
		}
	}
	return least
}
