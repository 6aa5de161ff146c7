package log

import (
	"fmt"

	"go.etcd.io/bbolt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// cut removes the records after last from a segment and from its posting lists, in one
// synced transaction. A segment that was sealed is active again: the merged run becomes
// its first. At most one flush is cut, so cut decodes only the lists of the removed
// records, not all.
func cut(s *segment, h *header, last event.Position) error {
	return s.update(func(tx *bbolt.Tx) error {
		before, err := s.writerFile(tx)
		if err != nil {
			return err
		}
		c := cutter{segment: s, tx: tx, before: before, last: last}
		return c.cut(h)
	})
}

type cutter struct {
	*segment
	tx     *bbolt.Tx
	before *file // the segment without the changes of tx
	last   event.Position
}

func (c *cutter) cut(h *header) error {
	lists, err := c.measure(h)
	if err != nil {
		return err
	}
	if err := c.cutRuns(h, lists); err != nil {
		return err
	}
	if err := c.cutRecords(h); err != nil {
		return err
	}
	return writeHeader(c.tx, h)
}

// measure subtracts the removed records from the header, and returns the lists of those
// that runs cover.
func (c *cutter) measure(h *header) (map[string]struct{}, error) {
	lists := make(map[string]struct{})
	f := c.before
	var gone, goneIndexed int64
	err := f.scanRecords(c.last+1, h.last, func(r *Record, frame []byte) error {
		gone += int64(len(frame))
		if r.Position > h.indexed {
			return nil
		}
		goneIndexed += int64(len(frame))
		n := namesOf(r)
		n.each(func(name []byte, set attribute) {
			lists[string(appendListKey(nil, name, set))] = struct{}{}
		})
		return nil
	})
	if err != nil {
		return nil, err
	}
	newest, err := f.record(c.last)
	if err != nil {
		return nil, err
	}
	h.last, h.lastStamp = c.last, newest.Stamp
	h.bytes -= gone
	h.indexedBytes -= goneIndexed
	return lists, nil
}

// cutRuns removes the positions after last from the runs, and makes a merged run one like others.
func (c *cutter) cutRuns(h *header, lists map[string]struct{}) error {
	kind := kindRun
	if h.sealed {
		kind = kindMerged
	}
	runs, err := c.before.runs(kind, h.indexed)
	if err != nil {
		return err
	}
	for _, r := range runs {
		if r.hi <= c.last && !h.sealed {
			continue
		}
		if r.lo <= c.last {
			if err := c.copyRun(kind, r, lists); err != nil {
				return err
			}
		}
		if err := c.tx.DeleteBucket(r.name(kind)); err != nil {
			return fmt.Errorf("delete run: %w", err)
		}
	}
	h.indexed, h.sealed = min(h.indexed, c.last), false
	return deleteBuckets(c.tx, kindMerged) // of a merge that was interrupted
}

// copyRun copies a run up to last. bbolt cannot rename a bucket.
func (c *cutter) copyRun(kind byte, r run, lists map[string]struct{}) error {
	from, err := c.before.pages.WholeBucket(r.name(kind))
	if err != nil {
		return err
	}
	to, err := c.tx.CreateBucket(run{r.lo, c.last}.name(kindRun))
	if err != nil {
		return fmt.Errorf("create run: %w", err)
	}
	to.FillPercent = 1
	err = eachPosting(c.path, from.Cursor(), nil, func(key, value []byte) (bool, error) {
		list := key[:len(key)-8]
		if _, affected := lists[string(list)]; !affected {
			return true, to.Put(key, value)
		}
		positions, err := decodePostings(nil, key, value)
		if err != nil {
			return false, corrupt(c.path, "run", key, err.Error())
		}
		_, err = putPostings(to.Put, nil, list, upTo(positions, c.last))
		return true, err
	})
	if err != nil {
		return fmt.Errorf("copy run: %w", err)
	}
	return store.RecordEnds(to)
}

func upTo(positions []event.Position, last event.Position) []event.Position {
	for len(positions) > 0 && positions[len(positions)-1] > last {
		positions = positions[:len(positions)-1]
	}
	return positions
}

// cutRecords removes the rows after last and shortens the one that it stands in. The digest of the
// rows that are left cannot be had from that of more of them, so they are read once.
func (c *cutter) cutRecords(h *header) (err error) {
	f, bucket := c.before, c.tx.Bucket(bucketRecords)
	bucket.FillPercent = 1
	if err := f.load(c.last); err != nil {
		return err
	}
	lastRow := f.chunk.first
	if f.chunk.last() > c.last {
		value := append(make([]byte, hashBytes), f.chunk.body[:f.chunk.ends[c.last-lastRow]]...)
		sealChunk(lastRow, value)
		if err := bucket.Put(positionKey(lastRow), value); err != nil {
			return fmt.Errorf("shorten row: %w", err)
		}
	}
	for f.chunk.last() < f.header.last {
		if err := f.load(f.chunk.last() + 1); err != nil {
			return err
		}
		if err := bucket.Delete(positionKey(f.chunk.first)); err != nil {
			return fmt.Errorf("delete row: %w", err)
		}
	}
	h.digest, err = f.digest(h.first, lastRow-1)
	return err
}
