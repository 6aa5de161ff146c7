package log

import (
	"bytes"
	"fmt"

	"go.etcd.io/bbolt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

const (
	// packedPageBytes are the pages of a packed segment. Rows have a third of their plain
	// size, and in larger pages less room is left over behind them.
	packedPageBytes = 32 << 10
	// rewriteBytes are copied in one transaction.
	rewriteBytes = 8 << 20
)

// rewriter writes the rows of a sealed segment, packed or plain, into a draft of the file that
// is to take its place.
type rewriter struct {
	from *segment
	to   header                // of the draft
	pace func(bytes int) error // called for each row, before the next

	file   file   // of from, open during a piece
	packed []byte // scratch
	eraser        // unless nothing is to be erased
	buffer buffer // for the rows of a piece
	next   event.Position
	digest digest // of the rows before next
	resume []byte // key of the posting row that is copied next
}

// rewrite makes a draft of the segment's file with the header to, which says whether it is packed,
// and without hidden records. store.Rename puts it in the place of the file. The header comes
// back as it is in the draft.
func (s *segment) rewrite(to header, hidden *erasable, pace func(bytes int) error) (header, error) {
	w := rewriter{from: s, to: to, pace: pace, next: to.first}
	if hidden != nil {
		w.eraser = eraser{hidden: hidden, gone: newPositionSet(run{to.first, to.last})}
	}
	options := &bbolt.Options{PageSize: pageBytes, FreelistType: bbolt.FreelistMapType}
	if to.packed {
		options.PageSize = packedPageBytes
	}
	if err := store.DraftBolt(s.seam, s.path, w.fill, options); err != nil {
		return w.to, err
	}
	return w.to, store.TrimBolt(s.seam, store.TempPath(s.path))
}

func (w *rewriter) fill(db *bbolt.DB) error {
	for _, step := range []func(*bbolt.Tx) (bool, error){w.rows, w.postings} {
		for more := true; more; {
			var err error
			if more, err = w.piece(db, step); err != nil {
				return err
			}
		}
	}
	return store.UpdateBolt(w.from.seam, db, func(tx *bbolt.Tx) error {
		if _, err := tx.CreateBucket(bucketHeader); err != nil {
			return fmt.Errorf("create bucket: %w", err)
		}
		return writeHeader(tx, &w.to)
	})
}

// piece does a part of a step in a transaction and reports whether more is left.
func (w *rewriter) piece(db *bbolt.DB, step func(*bbolt.Tx) (bool, error)) (more bool, err error) {
	defer w.buffer.reset()
	err = store.UpdateBolt(w.from.seam, db, func(tx *bbolt.Tx) error {
		if err := w.file.open(w.from); err != nil {
			return err
		}
		defer w.file.close()
		return guarded(w.from.path, func() (err error) {
			more, err = step(tx)
			return err
		})
	})
	return more, err
}

// rows copies rows of records. Each is checked, and all of them by their digest.
func (w *rewriter) rows(tx *bbolt.Tx) (more bool, err error) {
	put, err := filler(tx, bucketRecords)
	if err != nil {
		return false, err
	}
	chunk := &w.file.chunk
	for size := 0; w.next <= w.to.last; size += len(chunk.body) {
		if size >= rewriteBytes {
			return true, nil
		}
		if err := w.file.load(w.next); err != nil {
			return false, err
		}
		row, err := w.row(chunk)
		if err != nil {
			return false, err
		}
		if err := put(positionKey(chunk.first), row); err != nil {
			return false, fmt.Errorf("copy row: %w", err)
		}
		w.digest, w.next = w.digest.next(chunk.first, chunk.hash), chunk.last()+1
		if err := w.pace(len(chunk.body)); err != nil {
			return false, err
		}
	}
	if w.hidden != nil && w.to.erased == 0 {
		return false, errNothingToErase
	}
	if w.digest != w.to.digest {
		return false, corrupt(w.from.path, string(bucketRecords), nil, fmt.Sprintf("digest is %x, the header says %x", w.digest, w.to.digest))
	}
	return false, nil
}

// row returns the value of a row in the draft.
func (w *rewriter) row(c *chunk) ([]byte, error) {
	if w.hidden != nil {
		left, bytes, err := w.erase(c)
		if err != nil {
			return nil, unreadable(w.from.path, string(bucketRecords), positionKey(c.first), err)
		}
		c = left
		w.to.erased += bytes
	}
	if w.to.packed {
		w.packed = packRow(w.packed, c, w.hidden != nil || w.to.erased > 0)
		return append(w.buffer.take(len(w.packed)), w.packed...), nil
	}
	value := append(w.buffer.take(hashBytes + len(c.body))[:hashBytes], c.body...)
	sealChunk(c.first, value)
	return value, nil
}

// postings copies rows of the merged posting lists.
func (w *rewriter) postings(tx *bbolt.Tx) (more bool, err error) {
	name := run{w.to.first, w.to.last}.name(kindMerged)
	from, err := w.file.pages.WholeBucket(name)
	if err != nil {
		return false, err
	}
	put, err := filler(tx, name)
	if err != nil {
		return false, err
	}
	size := 0
	err = eachPosting(w.from.path, from.Cursor(), w.resume, func(key, value []byte) (bool, error) {
		if size >= rewriteBytes {
			w.resume, more = bytes.Clone(key), true
			return false, nil
		}
		if err := w.postingRow(put, key, value); err != nil {
			return false, err
		}
		size += len(key) + len(value)
		return true, w.pace(len(key) + len(value))
	})
	if err != nil {
		return false, err
	}
	return more, store.RecordEnds(tx.Bucket(name))
}

// postingRow writes a row of a posting list into the draft.
func (w *rewriter) postingRow(put func(key, value []byte) error, key, value []byte) error {
	if w.hidden != nil {
		positions, err := w.left(key, value)
		if err != nil {
			return corrupt(w.from.path, "postings", key, err.Error())
		}
		if _, err := putPostings(put, &w.buffer, key[:len(key)-8], positions); err != nil {
			return fmt.Errorf("write posting list: %w", err)
		}
		return nil
	}
	if err := put(key, append(w.buffer.take(len(value)), value...)); err != nil {
		return fmt.Errorf("copy posting list: %w", err)
	}
	return nil
}

// filler returns a function that puts rows into a bucket in the order of their keys.
func filler(tx *bbolt.Tx, name []byte) (put func(key, value []byte) error, err error) {
	bucket, err := tx.CreateBucketIfNotExists(name)
	if err != nil {
		return nil, fmt.Errorf("create bucket: %w", err)
	}
	bucket.FillPercent = 1
	return bucket.Put, nil
}
