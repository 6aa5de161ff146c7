package api

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
)

// Bounds of a batch of a search, in bytes that it has examined.
const (
	batchExamined = 16 << 20
	// batchContended applies while another search waits for a slot, so that a tail does not wait long.
	batchContended = 1 << 20
)

// search is the where of a read.
type search struct {
	text  string
	where *filter.Where
	hash  [sha256.Size]byte // of text
	began int64             // relative times count from here; 0: it has none
	slots *searchSlots      // of which the batch has one

	findings filter.Findings
	inCursor bool     // all nodes can read a cursor with findings
	caughtUp bool     // a tail has reached the journal's end before
	warnings []string // until the reader is told
}

// newSearch returns nil for an empty text.
func newSearch(text string, now int64) (*search, error) {
	where, err := filter.ParseWhere(text, time.Unix(0, now))
	if where == nil {
		return nil, err
	}
	s := &search{text: text, where: where, findings: where.NewFindings(), hash: sha256.Sum256([]byte(text))}
	if where.IsRelative() {
		s.began = now
	}
	return s, nil
}

// mixInto makes a query's hash depend on the search, which may be nil. A second call undoes the first.
func (s *search) mixInto(hash [8]byte) [8]byte {
	if s != nil {
		subtle.XORBytes(hash[:], hash[:], s.hash[:])
	}
	return hash
}

// began returns the time from which the scan's relative times count, or 0 if it has none.
func (s *scan) began() int64 {
	if s.search == nil {
		return 0
	}
	return s.search.began
}

// countFrom gives relative times the meaning that they had in the read which the scan continues.
func (s *scan) countFrom(began int64) (err error) {
	if s.began() != 0 && began != 0 {
		s.search.began = began
		s.search.where, err = filter.ParseWhere(s.search.text, time.Unix(0, began))
	}
	return err
}

// searchSlots leave half of the processors to other work than searches. A search has a slot for one batch,
// and never while it waits for the network. Searches get slots in the order in which they ask.
type searchSlots struct {
	taken   chan struct{}
	waiting atomic.Int32
}

func newSearchSlots() *searchSlots {
	return &searchSlots{taken: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))}
}

// take waits for a slot. False: ctx has ended.
func (s *searchSlots) take(ctx context.Context) bool {
	s.waiting.Add(1)
	defer s.waiting.Add(-1)
	select {
	case s.taken <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s *searchSlots) release() { <-s.taken }

// batch is scan.batch, for which a search waits for a slot. The batch is empty if ctx ends meanwhile.
func (s *service) batch(ctx context.Context, scan *scan, emit func(*log.Record) (int, error)) (events int, caughtUp bool, err error) {
	if scan.search == nil {
		return scan.batch(emit)
	}
	if !s.searchSlots.take(ctx) {
		return 0, false, nil
	}
	defer s.searchSlots.release()
	scan.search.slots = s.searchSlots
	events, caughtUp, err = scan.batch(emit)
	if err == nil && (caughtUp || scan.over()) {
		scan.warnOfFindings()
	}
	return events, caughtUp, err
}

// searchBatch is a search during one batch. A tail that sleeps does not keep its memory.
type searchBatch struct {
	*search
	cache filter.Cache
	read  int // bytes of events
}

// newBatch returns nil for a nil search.
func (s *search) newBatch() *searchBatch {
	if s == nil {
		return nil
	}
	return &searchBatch{search: s}
}

func (b *searchBatch) selects(r *log.Record) (bool, error) {
	b.read += len(r.Event)
	if b.findings.Skips(b.where, r.Event, &b.cache) {
		return false, nil
	}
	h, err := event.ScanHeader(r.Event)
	if err != nil {
		// Not the caller's fault, so not with the code that it carries.
		return false, fmt.Errorf("decode event at position %d: %v", r.Position, err)
	}
	b.cache.Reset()
	selected := b.where.Matches(&h, r.Stream, r.Stamp, &b.cache)
	b.findings.Note(b.where, &h, r.Position, &b.cache)
	return selected, nil
}

// spent reports whether the batch must end. b may be nil.
func (b *searchBatch) spent() bool {
	if b == nil {
		return false
	}
	examined := max(b.read, b.cache.Work())
	return examined >= batchExamined || examined >= batchContended && b.slots.waiting.Load() > 0
}
