package reading

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// Bounds of a batch of a search, in bytes that it has examined.
const (
	BatchExamined = 16 << 20
	// batchContended applies while another search waits for a slot, so that a tail does not wait long.
	batchContended = 1 << 20
)

// search is the where of a read.
type search struct {
	text  string
	Where *filter.Where
	hash  [sha256.Size]byte    // of text
	began int64                // relative times count from here; 0: it has none
	slots *backend.SearchSlots // of which the batch has one

	// Refuses is true if the read fails when its where misreads a value. Otherwise the reader gets warnings.
	Refuses  bool
	findings filter.Findings
	caughtUp bool     // a tail has reached the journal's end before
	warnings []string // until the reader is told
}

// newSearch returns nil for an empty text.
func newSearch(text string, now int64) (*search, error) {
	where, err := filter.ParseWhere(text, time.Unix(0, now))
	if where == nil {
		return nil, err
	}
	s := &search{text: text, Where: where, findings: where.NewFindings(), hash: sha256.Sum256([]byte(text))}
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

// Began returns the time from which the scan's relative times count, or 0 if it has none.
func (s *Scan) Began() int64 {
	if s.Search == nil {
		return 0
	}
	return s.Search.began
}

// CountFrom gives relative times the meaning that they had in the read which the scan continues.
func (s *Scan) CountFrom(began int64) (err error) {
	if s.Began() != 0 && began != 0 {
		s.Search.began = began
		s.Search.Where, err = filter.ParseWhere(s.Search.text, time.Unix(0, began))
	}
	return err
}

// NextBatch is scan.Batch within the node's limits. A search waits for a slot. The batch is empty if ctx ends meanwhile.
func NextBatch(ctx context.Context, s *backend.Service, scan *Scan, emit func(*log.Record) (int, error)) (events int, caughtUp bool, err error) {
	scan.isTight = s.Readers.IsTight()
	if scan.Search == nil {
		return scan.Batch(emit)
	}
	if !s.SearchSlots.Take(ctx) {
		return 0, false, nil
	}
	defer s.SearchSlots.Release()
	scan.Search.slots = s.SearchSlots
	events, caughtUp, err = scan.Batch(emit)
	if err == nil && scan.hi < scan.Lo {
		err = scan.refuseMisspelling()
	}
	if err == nil && (caughtUp || scan.Over()) {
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
	if b.findings.Skips(b.Where, r.Event, &b.cache) {
		return false, nil
	}
	h, err := event.ScanHeader(r.Event)
	if err != nil {
		// Not the caller's fault, so not with the code that it carries.
		return false, fmt.Errorf("decode event at position %d: %v", r.Position, err)
	}
	b.cache.Reset()
	selected := b.Where.Matches(&h, r.Stream, r.Stamp, &b.cache)
	b.findings.Note(b.Where, &h, r.Position, &b.cache)
	b.findings.NoteSpellings(b.Where, &h, r.Position)
	if b.Refuses && b.cache.HasDoubts() {
		return selected, b.Where.Refusal(&b.findings, false, func(event.Position) ([]byte, string, int64) { return r.Event, r.Stream, r.Stamp })
	}
	return selected, nil
}

// spent reports whether the batch must end. b may be nil.
func (b *searchBatch) spent() bool {
	if b == nil {
		return false
	}
	examined := max(b.read, b.cache.Work())
	return examined >= BatchExamined || examined >= batchContended && b.slots.Waiting.Load() > 0
}
