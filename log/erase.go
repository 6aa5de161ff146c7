package log

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// ErrBusy says that Erase is to be called again later.
var ErrBusy = errors.New("files of the journal are being sealed or copied")

var errNothingToErase = errors.New("the segment has no event to erase")

// Erase writes the segments before a position anew that hold events which reads leave out, without
// these: purged ones, and those below First. Of such an event stay its position, revision, stamp and
// stream, and the segment keeps its digest. Like Pack it puts each copy in place when it was read
// again. A segment must begin at the position, and the state on disk must know that, since opening
// the journal may have to write to the segment that the state ends in.
func (j *Journal) Erase(ctx context.Context, before event.Position, pace store.Pace) error {
	j.packing.take()
	defer j.packing.release()
	snapshot := j.current.Load()
	due, err := j.toErase(snapshot, before)
	if err != nil {
		return err
	}
	defer j.backlog.Store(0)
	for i, s := range due {
		if j.held() {
			return ErrBusy
		}
		j.backlog.Store(int64(len(due) - i))
		start := time.Now()
		replaced, err := j.replace(ctx, s, snapshot.erasable(), pace)
		switch {
		case err != nil:
			return fmt.Errorf("erase events: %w", err)
		case replaced:
			j.cfg.Logger.Info("erased events from a segment", "first", uint64(s.header.first), "last", uint64(s.header.last),
				"took", time.Since(start))
		case j.current.Load().has(s.segment):
			return ErrBusy
		}
	}
	j.erased.Store(uint64(before))
	return nil
}

// toErase returns the segments before a position that have events to erase.
func (j *Journal) toErase(snapshot *snapshot, before event.Position) (due []segmentState, _ error) {
	for _, s := range snapshot.segments {
		if s.header.first >= before {
			break
		}
		if !s.header.sealed {
			return nil, ErrBusy
		}
		switch hidden, err := snapshot.hidden(&s); {
		case err != nil:
			return nil, fmt.Errorf("look for purged events: %w", err)
		case hidden && j.held():
			return nil, ErrBusy
		case hidden:
			due = append(due, s)
		}
	}
	return due, nil
}

// Erased returns the position that the last Erase has done since the journal was opened.
func (j *Journal) Erased() event.Position { return event.Position(j.erased.Load()) }

// ErasedBytes returns how many bytes were erased from this node's file of the sealed segment that
// begins at first. Of two files of one segment, the file with fewer erased bytes has more events.
func (j *Journal) ErasedBytes(first event.Position) int64 {
	s := j.sealed(first)
	if s == nil {
		return 0
	}
	return s.header.erased
}

// erasable are the records that may leave the disk.
type erasable struct {
	purges *Purges        // nil: none
	first  event.Position // all before it
}

func (s *snapshot) erasable() *erasable { return &erasable{s.purges, s.first()} }

func (e *erasable) has(r *Record) bool { return r.Position < e.first || e.purges.hides(r) }

// queries yields queries that together select these records, except single events.
func (e *erasable) queries() iter.Seq[Query] {
	return func(yield func(Query) bool) {
		if e.first == 1 || yield(Query{To: e.first - 1, WithBlobChunks: true}) {
			e.purges.queries()(yield)
		}
	}
}

// hidden reports whether a sealed segment has an event that may be erased.
func (s *snapshot) hidden(segment *segmentState) (bool, error) {
	if segment.header.first < s.first() {
		segment.waste = waste{} // retention lowers the count of single events, so an equal count proves nothing
	}
	switch _, err := segment.measure(s.purges); {
	case event.CodeOf(err) == event.CodeCompacted:
		return false, nil // retention took the segment
	case err != nil || segment.waste.purged > 0:
		return err == nil, err
	}
	all := *s // nothing is hidden there but erased records
	all.purges, all.mark.First = nil, segment.header.first
	v := View{snapshot: &all}
	defer v.Close()
	for q := range s.erasable().queries() {
		q.From, q.To = segment.header.first, min(q.To, segment.header.last)
		if q.To < q.From {
			continue
		}
		r, err := v.next(q)
		if event.CodeOf(err) == event.CodeCompacted {
			return false, nil // retention took the segment
		}
		if r.Position != 0 || err != nil {
			return err == nil, err
		}
	}
	return false, nil
}

// eraser leaves events out of a copy.
type eraser struct {
	hidden *erasable    // nil: none
	gone   *positionSet // that were left out, now or by an earlier copy

	chunk     chunk            // scratch
	positions []event.Position // scratch
}

// erase returns a row without the purged events, and how many bytes shorter it is. The row keeps
// its hash.
func (e *eraser) erase(c *chunk) (left *chunk, bytes int64, err error) {
	e.chunk.first, e.chunk.hash, e.chunk.body = c.first, c.hash, e.chunk.body[:0]
	for p := c.first; p <= c.last(); p++ {
		r, err := c.record(p)
		if err != nil {
			return nil, 0, err
		}
		frame := c.frame(p)
		if !e.hidden.has(&r) {
			e.chunk.body = append(e.chunk.body, frame...)
			continue
		}
		if err := e.gone.add([]event.Position{p}); err != nil {
			return nil, 0, err
		}
		before := len(e.chunk.body)
		e.chunk.body = appendErased(e.chunk.body, &r)
		bytes += int64(len(frame) - (len(e.chunk.body) - before))
	}
	return &e.chunk, bytes, nil
}

// left returns the positions of a posting list's row that were not erased.
func (e *eraser) left(key, value []byte) (_ []event.Position, err error) {
	if e.positions, err = decodePostings(e.positions[:0], key, value); err != nil {
		return nil, err
	}
	e.positions = slices.DeleteFunc(e.positions, e.gone.has)
	return e.positions, nil
}
