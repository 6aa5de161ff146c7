package search

import (
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/server/console/internal/ui"
)

const (
	// roundTime is how long a search runs before it asks whether to go on.
	roundTime = 5 * time.Second
	// sliceTime is how much of a round one request runs, so that the page shows the progress.
	sliceTime = 500 * time.Millisecond
	// followTime is how long each later request may search new events.
	followTime = 100 * time.Millisecond

	// The first request reads little, so that the page opens at once: ui.ListWindow hits, or firstBytes of data.
	firstBytes = 4 << 20
	// readSpan bounds the positions of one read that no index helps. A node need not report progress within it.
	readSpan = 200_000
)

// search counts the hits of a query over many requests, and keeps the first page of them.
//
//	first ……… lo ═══ searched ═══ hi ……… last
//
// Each position is searched once, so the counts of all requests add up. A search begins at last, or at first
// if the oldest events come first. New events move last.
type search struct {
	query client.Query
	tally *Tally // nil: the search ends when it has a page of hits
	lists bool   // it keeps rows
	rows  []Row

	first, last event.Position // of the events that the indexes select; 0: there are none
	lo, hi      event.Position // both included
	// The cursors of the two directions keep the time from which a relative time in the query counts.
	olderCursor, newerCursor string
	follows                  bool   // hi has been last, so each request searches the new events
	missing                  string // the node's warning about deleted events

	roundTime time.Duration
	began     time.Time
	rounds    uint64        // that have begun
	left      time.Duration // of the last round
	spent     time.Duration
	bytes     int // of the hits' data
}

// begin finds the bounds, and makes the first read.
func (s *search) begin(v *ui.Visit) error {
	s.began = time.Now()
	defer func() { s.spent = time.Since(s.began) }()
	if err := s.findFirst(v); err != nil || s.first == 0 {
		return err
	}
	if err := s.findLast(v); err != nil {
		return err
	}
	s.lo, s.hi = s.first, s.first-1
	if s.query.Reverse {
		s.lo, s.hi = s.last+1, s.last
	}
	return s.read(v, s.query.Reverse, FirstSpan, func() bool {
		slow := s.query.Where != "" && time.Since(s.began) > sliceTime
		return slow || s.bytes > firstBytes || s.tally != nil && s.tally.all.hits >= ui.ListWindow
	})
}

func (s *search) findFirst(v *ui.Visit) error {
	q := indexedPart(s.query)
	q.Reverse = false
	q.Limit = 1
	r := v.OpenRead(q)
	defer r.Close()
	r.OnWarning(func(warning string) { s.missing = warning })
	if r.Next() {
		s.first = r.Event().Position
		s.last = s.first
	}
	return r.Err()
}

func (s *search) findLast(v *ui.Visit) error {
	q := indexedPart(s.query)
	q.Reverse = true
	q.From = s.last
	q.MinPosition = s.last
	e, _, err := v.OneEvent(q)
	s.last = max(s.last, e.Position)
	return err
}

// done reports whether nothing is left to search.
func (s *search) done() bool {
	return s.lo <= s.first && s.hi >= s.last || s.tally == nil && len(s.rows) > ui.PageSize
}

// running reports whether the search has work and time left, if it may have so many rounds.
func (s *search) running(rounds uint64) bool {
	return !s.done() && (s.left > 0 || s.rounds < rounds)
}

// follow searches the events that have come since the last request.
func (s *search) follow(v *ui.Visit) error {
	if err := s.findLast(v); err != nil || !s.follows {
		return err
	}
	return s.readFor(v, false, followTime)
}

// runSlice searches for one request's part of a round.
func (s *search) runSlice(v *ui.Visit) error {
	if s.left <= 0 {
		s.rounds++
		s.left = s.roundTime
	}
	began := time.Now()
	if err := s.readFor(v, s.lo > s.first, min(s.left, sliceTime)); err != nil {
		return err // waiting for a lost node does not use up the round
	}
	took := time.Since(began)
	s.left -= took
	s.spent += took
	return nil
}

// readFor searches in one direction for about a duration. It always makes some progress.
func (s *search) readFor(v *ui.Visit, older bool, d time.Duration) error {
	end := time.Now().Add(d)
	late := func() bool { return time.Now().After(end) }
	for !s.done() && (older && s.lo > s.first || !older && s.hi < s.last) {
		if err := s.read(v, older, readSpan, late); err != nil || late() {
			return err
		}
	}
	return nil
}

// read searches the next positions in one direction. It asks enough after each batch of the node.
// After an error, the search can go on where it was.
func (s *search) read(v *ui.Visit, older bool, span event.Position, enough func() bool) error {
	q := s.nextQuery(older, span)
	reached, cursor, end := &s.hi, &s.newerCursor, q.To
	if older {
		reached, cursor, end = &s.lo, &s.olderCursor, q.From
	}
	q.Cursor = *cursor
	q.LenientWhere = true // a part of the search says nothing about a path; see judgeWhere
	r := v.OpenRead(q)
	defer r.Close()
	defer func() { s.follows = s.follows || s.hi >= s.last }()
	stopped := false
	r.OnWarning(func(string) {})         // a search is about the events that are left
	r.OnWhereWarnings(func([]string) {}) // see judgeWhere
	r.OnProgress(func(looked event.Position) {
		moved := q.From <= looked && looked <= q.To
		*reached = looked
		*cursor = r.Cursor()
		if moved && (enough() || s.done()) {
			stopped = true
			r.Close()
		}
	})
	for r.Next() {
		e := r.Event()
		s.add(&e, older)
		*reached = e.Position
	}
	if stopped {
		return nil
	}
	if r.Err() == nil {
		*reached = end
	}
	return r.Err()
}

// nextQuery selects the positions beside the searched ones: at most span of them, if no index helps.
func (s *search) nextQuery(older bool, span event.Position) client.Query {
	q := s.query
	if !LacksIndex(q) {
		span = s.last
	}
	q.Reverse = older
	q.MinPosition = s.last // a node that is behind would end the read early
	if older {
		q.From, q.To = s.lo-min(span, s.lo-s.first), s.lo-1
	} else {
		q.From, q.To = s.hi+1, min(s.hi+span, s.last)
	}
	return q
}

func (s *search) add(e *event.Recorded, older bool) {
	s.bytes += len(e.Data)
	if s.tally != nil {
		s.tally.add(e)
	}
	switch {
	case !s.lists:
	case older != s.query.Reverse: // a new event, and the newest come first
		s.rows = slices.Insert(s.rows[:min(len(s.rows), ui.PageSize)], 0, newEventRow(e))
	case len(s.rows) <= ui.PageSize:
		s.rows = append(s.rows, newEventRow(e))
	}
}

// Result is a search as one page shows it.
type Result struct {
	Page
	Hits  int
	Chart hitsChart

	Done, Running bool
	From, To      event.Position // the searched positions
	Percent       int            // of all positions to search
	Behind        bool           // new events come faster than the search follows them
	Rounds        uint64
	Began         time.Time // zero: a moment ago
	Missing       string
	Warnings      []string // about the where
	Refusal       error    // the where misreads values, so the page shows no result
}

func (s *search) result(v *ui.Visit, rounds uint64) Result {
	r := Result{
		Done: s.done(), Running: s.running(rounds), From: s.lo, To: s.hi, Behind: s.follows && s.hi < s.last,
		Percent: int(100 * (s.hi + 1 - s.lo) / (s.last + 1 - s.first)), Rounds: max(s.rounds, rounds), Missing: s.missing,
	}
	r.Rows = slices.Clone(s.rows[:min(len(s.rows), ui.PageSize)])
	if len(s.rows) > ui.PageSize {
		r.Next = s.rows[ui.PageSize].Position
	}
	if s.tally != nil {
		r.Warnings, r.Refusal = s.judgeWhere(v)
		r.Hits = s.tally.all.hits
		r.Chart = newHitsChart(v, s.tally, s.query)
	}
	return r
}

// judgeWhere adds up the findings of both directions. It reads the examples anew, since they may be erased.
func (s *search) judgeWhere(v *ui.Visit) (warnings []string, refusal error) {
	where, _ := filter.ParseWhere(s.query.Where, s.began) // the page has checked it
	all := where.NewFindings()
	for _, cursor := range []string{s.olderCursor, s.newerCursor} {
		findings, _ := where.FindingsAt(cursor) // the findings of a newer node may be unreadable
		all.Add(findings)
	}
	examples := func(p event.Position) ([]byte, string, int64) {
		e, found, _ := v.OneEvent(client.Query{From: p, To: p}) // a warning can do without its example
		if !found {
			return nil, "", 0
		}
		return event.AppendEvent(nil, &e.Event), e.Stream, e.Stamp.UnixNano()
	}
	sawAll := s.done() || s.follows && s.lo <= s.first
	return where.Warnings(&all, sawAll, examples), where.Refusal(&all, sawAll, examples)
}
