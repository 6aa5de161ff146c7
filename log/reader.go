package log

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/poison"
)

// Reader goes through the records that a query selects, in order. Between calls
// it holds at most one file's read transaction, which keeps the flusher from
// using replaced pages again: finish or close the reader before waiting for a
// network, and go on with a new View after Position. Readers are not for
// concurrent use.
//
//	for r.Next() {
//		use(r.Record())
//	}
//	return r.Err()
type Reader struct {
	snapshot *snapshot
	query    Query
	filtered bool
	metBlob  bool           // from now on, the chunks of blobs are skipped without reading them
	lo, hi   event.Position // positions left to look at, both included; hi < lo: none
	position event.Position // looked at last
	record   Record
	err      error

	part part
	file file
	lent poison.Loans
}

// part is a stretch of positions that are found in one way.
type part struct {
	lo, hi event.Position // 0, 0: none
	tail   bool           // the records are in the snapshot's tail, else in the file
	find   finder         // nil: all of them
	verify bool           // found records must be compared with the query
}

func (r *Reader) start() {
	if r.query.Reverse {
		r.position = r.hi + 1
	} else {
		r.position = r.lo - 1
	}
}

// Next moves to the next record and reports whether there is one. Then the file
// that the reader holds is released.
func (r *Reader) Next() bool {
	r.lent.End()
	for r.err == nil && r.lo <= r.hi {
		p := r.lo
		if r.query.Reverse {
			p = r.hi
		}
		// The common case needs no guard: the chunk was read when it was verified.
		if p := r.foundInMemory(p); p >= r.lo && p <= r.hi && r.part.contains(p) && r.file.chunk.contains(p) {
			r.err = r.file.decode(p, &r.record)
			r.pass(p)
			if r.err != nil {
				break
			}
			if r.shows() {
				return true
			}
			continue
		}
		if r.step(p) && r.shows() {
			return true
		}
	}
	r.record = Record{}
	r.release()
	return false
}

// foundInMemory returns the part's next position from p on, if no page must be read to know it. Otherwise it returns 0.
func (r *Reader) foundInMemory(p event.Position) event.Position {
	if r.part.tail || !r.part.contains(p) {
		return 0
	}
	switch find := r.part.find.(type) {
	case nil:
		return p
	case *listReader:
		return find.seekInRow(p)
	}
	return 0
}

// shows reports whether a record that was found is one to return: no list says that it was purged,
// nor all that a query may ask for.
func (r *Reader) shows() bool {
	if !r.query.WithBlobChunks && r.record.IsBlobChunk() {
		if !r.metBlob {
			r.metBlob, r.part = true, part{} // the part is planned again
		}
		return false
	}
	return !r.snapshot.purges.hides(&r.record) && r.query.matchesUnlisted(&r.record)
}

func (p *part) contains(x event.Position) bool { return x >= p.lo && x <= p.hi }

// pass says that everything up to p, in the direction of reading, was looked at.
func (r *Reader) pass(p event.Position) {
	r.position = p
	if r.query.Reverse {
		r.hi = p - 1
	} else {
		r.lo = p + 1
	}
}

// step looks at p or skips the records from there on that do not match, and reports
// whether it found a record.
func (r *Reader) step(p event.Position) (found bool) {
	if !r.part.contains(p) {
		if r.err = r.enter(p); r.err != nil {
			return false
		}
	}
	if r.part.find == (nothing{}) {
		r.skip()
		return false
	}
	if r.part.tail {
		found, r.err = r.look(p)
		return found
	}
	r.err = guarded(r.file.segment.path, func() (err error) {
		found, err = r.look(p)
		return err
	})
	return found
}

// look finds the next record of the part at or after p.
func (r *Reader) look(p event.Position) (found bool, err error) {
	if r.part.find != nil {
		at, err := r.part.find.seek(p)
		if err != nil {
			return false, err
		}
		if at < max(r.part.lo, r.lo) || at > min(r.part.hi, r.hi) {
			r.skip()
			return false, nil
		}
		p = at
	}
	if r.part.tail {
		r.record = *r.snapshot.at(p)
		r.record.Roll = false
	} else if err := r.file.decode(p, &r.record); err != nil {
		return false, err
	}
	r.pass(p)
	return !r.part.verify || r.query.matchesNames(&r.record), nil
}

// skip passes the rest of the part.
func (r *Reader) skip() {
	if r.query.Reverse {
		r.pass(max(r.part.lo, r.lo))
	} else {
		r.pass(min(r.part.hi, r.hi))
	}
}

// enter makes the part with p the current one.
func (r *Reader) enter(p event.Position) error {
	s := r.snapshot
	if p > s.durable {
		r.release()
		r.part = part{lo: s.durable + 1, hi: s.mark.Last, tail: true}
		r.searchSignatures()
		return nil
	}
	i := s.find(p)
	if i < 0 {
		return (&View{snapshot: s}).missing(p)
	}
	segment := &s.segments[i]
	if h := &segment.header; h.sealed && i < maxSummaries && segment.summary.excludes(h, &r.query) {
		r.part = part{lo: h.first, hi: h.last, find: nothing{}}
		return nil
	}
	if r.file.segment != segment.segment {
		r.file.close()
		if err := r.file.open(segment.segment); err != nil {
			return err
		}
	}
	r.part = part{lo: segment.header.first, hi: segment.header.last}
	switch {
	case !r.filtered && !r.metBlob:
	case p > segment.header.indexed:
		r.part.lo = segment.header.indexed + 1
		r.searchSignatures()
	default:
		r.part.hi = segment.header.indexed
		return guarded(segment.path, func() error { return r.searchRun(p) })
	}
	return nil
}

func (r *Reader) searchSignatures() {
	if r.filtered {
		r.part.find = newScan(r.snapshot.signatures, &r.query, r.part.lo, r.part.hi)
		r.part.verify = true
	}
}

// searchRun narrows the part to the run with p and plans the search in it. The
// runs are those of the file's transaction, which may be younger than the
// snapshot: they cover at least as much.
func (r *Reader) searchRun(p event.Position) error {
	f := &r.file
	kind := kindRun
	if f.header.sealed {
		kind = kindMerged
	}
	runs, err := f.runs(kind, f.header.indexed)
	if err != nil {
		return err
	}
	for _, run := range runs {
		if p < run.lo || p > run.hi {
			continue
		}
		r.part.lo, r.part.hi = max(r.part.lo, run.lo), min(r.part.hi, run.hi)
		if r.filtered {
			if r.part.find, err = f.planRun(kind, run, &r.query); r.part.find == nil || err != nil {
				r.part.find = nothing{}
				return err
			}
		}
		if r.metBlob {
			r.part.find, err = f.skipBlobChunks(kind, run, r.part.find, r.query.Reverse)
		}
		return err
	}
	return f.hole(p)
}

// nothing is the finder that finds no position.
type nothing struct{}

func (nothing) seek(event.Position) (event.Position, error) { return 0, nil }
func (nothing) size() (uint64, error)                       { return 0, nil }

// Record returns the record that Next moved to. Its Stream, Actor, Origin and Event alias the
// journal's pages and are valid until the next call of Next or Close of the
// reader or its view; Clone the record to keep it longer. If the system evicts a page after
// its checksum was verified, and the disk cannot read it again, the process ends, as
// with every memory map.
func (r *Reader) Record() Record {
	if poison.On() {
		return r.record.copiedBy(r.lent.String, r.lent.Bytes)
	}
	return r.record
}

// Position returns how far the reader looked: the position of the last record,
// or beyond it if the next ones do not match. Reading goes on after it, in reverse
// before it.
func (r *Reader) Position() event.Position { return r.position }

// Err returns why Next ended early: nil at the end of the records, an
// *event.Error for a position that is compacted, or an error that matches
// store.ErrCorrupt.
func (r *Reader) Err() error { return r.err }

// Close releases the file that the reader holds. It is safe to call twice.
func (r *Reader) Close() {
	r.lent.End()
	r.release()
	r.lo, r.hi = 1, 0
}

func (r *Reader) release() {
	r.file.close()
	r.part = part{}
}
