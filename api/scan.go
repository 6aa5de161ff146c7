package api

import (
	"cmp"
	"math"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/node/wake"
	"github.com/edri-io/edri/log"
)

// soon is how late a reader hears how far its tail is, if it wants to know.
const soon = 20 * time.Millisecond

// Bounds of a batch, which is read in one view of the journal.
const (
	batchEvents = 1000
	batchBytes  = 256 << 10
	// batchPositions are looked at, most of them in lists of positions that a sealed segment
	// has of each name. The search costs by the segment, and a second view searches one again.
	batchPositions = 10_000_000
	// batchHidden are events that the reader may not see.
	batchHidden = 100_000
)

// scan is a read on its way through the journal, a batch at a time.
//
//	forward   looked < lo ……… hi      reverse   lo ……… hi < looked
type scan struct {
	node  backendNode
	query log.Query
	epoch event.Epoch // of the journal at the beginning; another one ends the scan
	tail  bool        // goes on with later events
	// whole are types of which no event may be missing, though the query does not name them: a
	// rule of retention may have ended those of one type.
	whole []string
	// reader may not see all events; the zero caller may.
	reader caller
	// firstRights are the reader's permissions during the first batch.
	firstRights *eventRights
	// required lists the permissions without which the read fails.
	required []core.Right
	// search is the read's where; nil: it has none.
	search *search
	// wakes selects the events that end a tail's sleep.
	wakes wake.Filter
	// warning says which events are missing, until the reader is told. See missing.go.
	warning string
	// deletions are those of the last batch.
	deletions log.Deletions

	// lo and hi bound the positions left to look at, both included; hi < lo: none.
	lo, hi event.Position
	looked event.Position // last; the cursor
	left   uint64         // events that the limit still allows
	tells  bool           // the reader wants to know soon how far it has looked
	told   event.Position // to the reader
	most   event.Position // that one view looks at
}

// newScan begins a read that was checked and awaited.
func newScan(node backendNode, r *edriv1.ReadRequest, tail bool) (*scan, error) {
	q, err := newQuery(r)
	if err != nil {
		return nil, err
	}
	if tail && q.Reverse {
		return nil, event.Errorf(event.CodeInvalid, "reverse: a tail goes forward only")
	}
	search, err := newSearch(r.Where, node.Now())
	if err != nil {
		return nil, err
	}
	v := node.View()
	defer v.Close()
	s := &scan{node: node, query: q, search: search, epoch: v.Epoch, tail: tail, left: r.Limit, tells: r.Progress, most: batchPositions}
	if search != nil {
		search.inCursor = v.Feature >= feature.WhereFindings
	}
	s.deletions = v.Journal().Deletions()
	s.left = cmp.Or(s.left, math.MaxUint64)
	s.lo, s.hi = q.From, v.Journal().Last()
	if tail {
		s.hi, s.wakes = math.MaxUint64, wake.OfQuery(&q)
	}
	if q.To != 0 {
		s.hi = min(s.hi, q.To)
	}
	if q.From == 0 && (r.Cursor == "" || q.Reverse) {
		s.lo = v.Journal().Begin(q)
	}
	s.looked = max(s.lo, 1) - 1
	if q.Reverse {
		s.looked = s.hi + 1
	}
	if r.Cursor != "" {
		if err := s.resume(r.Cursor); err != nil {
			return nil, err
		}
	}
	if q.From == 0 && r.Cursor == "" && !q.Reverse {
		if s.warning, err = readWarning(v, q); err != nil {
			return nil, tryAgainIfCompacted(err)
		}
	}
	return s, v.Journal().CheckFrom(q, s.lo)
}

// checkWhole returns *event.Error compacted where an event from a position on may be missing.
func (s *scan) checkWhole(v *core.View, from event.Position) error {
	if from > v.Journal().Ruled() {
		return nil
	}
	for _, typ := range s.whole {
		q := s.query
		q.Types = []string{typ}
		if err := v.Journal().CheckFrom(q, from); err != nil {
			return err
		}
	}
	return nil
}

func (s *scan) resume(text string) error {
	c, err := log.ParseCursor(filter.JournalCursor(text), s.epoch)
	if err != nil {
		return err
	}
	c.Filter = s.search.mixInto(c.Filter)
	if _, err := c.Resume(s.query); err != nil {
		return err
	}
	if s.search != nil {
		if s.search.findings, err = s.search.where.FindingsAt(text); err != nil {
			return err
		}
	}
	if err := s.countFrom(c.Began); err != nil {
		return err
	}
	switch {
	case !s.query.Reverse && c.Position >= s.lo:
		s.looked, s.lo = c.Position, c.Position+1
	case s.query.Reverse && c.Position <= s.hi:
		s.looked, s.hi = c.Position, max(c.Position, 1)-1
	}
	return nil
}

// over reports that there is nothing left to look at, ever.
func (s *scan) over() bool { return s.hi < s.lo || s.left == 0 }

// end returns the last position that a forward read looks at; 0: it has no end, or
// there is nothing.
func (s *scan) end() event.Position {
	if s.tail || s.query.Reverse {
		return 0
	}
	return s.hi
}

// batch gives the next events to emit and moves behind them. emit's record is valid
// during the call; emit returns how many bytes it made of it. caughtUp says that a tail
// has looked at all events.
func (s *scan) batch(emit func(*log.Record) (bytes int, err error)) (events int, caughtUp bool, err error) {
	if s.over() {
		return 0, true, nil
	}
	v := s.node.View()
	defer v.Close()
	if v.Epoch != s.epoch {
		return 0, false, event.Errorf(event.CodeEpochChanged, "the cluster's epoch changed from %s to %s", s.epoch, v.Epoch)
	}
	if err := s.warnOfNewGaps(v); err != nil {
		return 0, false, err
	}
	if s.query.Reverse && s.query.From == 0 {
		s.lo = max(s.lo, v.Journal().Begin(s.query)) // it goes down to whatever is first
	}
	window := s.query
	window.From, window.To = s.window(v.Journal().Last())
	if window.To < window.From {
		return 0, true, nil
	}
	if err := s.checkWhole(v, window.From); err != nil {
		return 0, false, err
	}
	narrowed := window
	if narrowed.To, err = lastMatch(v, window); err != nil {
		return 0, false, err
	}
	r := v.Journal().Read(narrowed)
	defer r.Close()
	rights := s.reader.eventRights()
	if err := rights.require(s.required); err != nil {
		return 0, false, err
	}
	if s.firstRights == nil {
		s.firstRights = new(rights)
	}
	hidden := 0
	searched := s.search.newBatch()
	for bytes := 0; events < batchEvents && bytes < batchBytes && hidden < batchHidden && s.left > 0 && !searched.spent(); {
		if !r.Next() {
			if err := r.Err(); err != nil {
				return events, false, err
			}
			s.move(window.From, window.To)
			return events, s.hi < s.lo || !s.query.Reverse && s.lo > v.Journal().Last(), nil
		}
		record := r.Record()
		hides, err := rights.hidesIn(v, &s.query, &record)
		if err != nil {
			return events, false, err
		}
		if hides {
			s.warnOfRevoked(&record)
			hidden++
			s.move(record.Position, record.Position)
			continue
		}
		if searched != nil { // only now, so that nothing depends on the data of a hidden event
			selected, err := searched.selects(&record)
			if err != nil {
				return events, false, err
			}
			if !selected {
				s.move(record.Position, record.Position)
				continue
			}
		}
		n, err := emit(&record)
		if err != nil {
			return events, false, err
		}
		bytes += n
		events++
		s.left--
		s.move(record.Position, record.Position)
	}
	return events, false, nil
}

// window returns the positions that one view is good for.
func (s *scan) window(last event.Position) (lo, hi event.Position) {
	lo, hi = s.lo, min(s.hi, last)
	if hi < lo || hi-lo < s.most {
		return lo, hi
	}
	if s.query.Reverse {
		return hi - s.most + 1, hi
	}
	return lo, lo + s.most - 1
}

// lastMatch returns up to where a window is worth a search: no event of a stream comes after
// the one that the state knows as its last. It is never below the window's beginning.
func lastMatch(v *core.View, window log.Query) (event.Position, error) {
	if window.Stream == "" {
		return window.To, nil
	}
	head, err := v.Stream(window.Stream)
	if err != nil && event.CodeOf(err) != event.CodeNotFound {
		return 0, err
	}
	return max(window.From, min(window.To, head.Position)), nil
}

// move notes that the positions lo to hi, and all before them in the direction
// of the read, were looked at.
func (s *scan) move(lo, hi event.Position) {
	if s.query.Reverse {
		s.looked, s.hi = lo, lo-1
	} else {
		s.looked, s.lo = hi, hi+1
	}
}

// appendProgress appends to a ReadResponse how far the read is.
func (s *scan) appendProgress(response []byte) []byte {
	response = wire.AppendResponseCursor(response, s.cursor())
	if s.tells {
		response = wire.AppendResponsePosition(response, uint64(s.looked))
	}
	s.told = s.looked
	response = wire.AppendWhereWarnings(response, s.takeWhereWarnings())
	return wire.AppendResponseWarning(response, s.takeWarning())
}

// patience returns for how long the reader may hear nothing: less, if there is something to tell and
// it wants to know.
func (s *scan) patience(usual time.Duration) time.Duration {
	if s.tells && s.looked > s.told {
		return min(usual, soon)
	}
	return usual
}

func (s *scan) cursor() string {
	cursor := log.EncodeCursor(log.Cursor{
		Epoch: s.epoch, Position: s.looked, Reverse: s.query.Reverse,
		Filter: s.search.mixInto(s.query.Hash()), Began: s.began(),
	})
	if s.search != nil && s.search.inCursor {
		return s.search.findings.ExtendCursor(cursor)
	}
	return cursor
}
