package reading

import (
	"cmp"
	"math"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/wake"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// soon is how late a reader hears how far its tail is, if it wants to know.
const soon = 20 * time.Millisecond

// Bounds of a batch, which is read in one view of the journal.
const (
	BatchEvents = 1000
	BatchBytes  = 256 << 10
	// batchPositions are looked at, most of them in lists of positions that a sealed segment
	// has of each name. The search costs by the segment, and a second view searches one again.
	batchPositions = 10_000_000
	// batchHidden are events that the reader may not see.
	batchHidden = 100_000
)

// Scan is a read on its way through the journal, a batch at a time.
//
//	forward   looked < lo ……… hi      reverse   lo ……… hi < looked
type Scan struct {
	node    backend.Node
	Query   log.Query
	Epoch   event.Epoch // of the journal at the beginning; another one ends the scan
	Tail    bool        // goes on with later events
	resumed bool        // with a cursor
	// Whole are types of which no event may be missing, though the query does not name them: a
	// rule of retention may have ended those of one type.
	Whole []string
	// Reader may not see all events; the zero caller may.
	Reader auth.Caller
	// Required lists the permissions without which the reader wants the read to fail.
	Required []core.Right
	// reliance has the other permissions without which the read fails. See lost_rights.go.
	reliance reliance
	// Search is the read's where; nil: it has none.
	Search *search
	// Wakes selects the events that end a tail's sleep.
	Wakes wake.Filter
	// Warning says which events are missing, until the reader is told. See missing_events.go.
	Warning string
	// warnsAtEnd is true until a reverse read has called WarnAtEnd at its end.
	warnsAtEnd bool
	// deletions are those of the last batch.
	deletions log.Deletions

	// Lo and hi bound the remaining positions, both included. None remain if hi < Lo.
	Lo, hi event.Position
	Looked event.Position // last; the cursor
	left   uint64         // events that the limit still allows
	tells  bool           // the reader wants to know soon how far it has looked
	told   event.Position // to the reader
	Most   event.Position // that one view looks at
	// isTight is true while readers exceed their budget of memory.
	isTight bool
}

// NewScan begins a read that was checked and awaited.
func NewScan(node backend.Node, r *edriv1.ReadRequest, tail bool) (*Scan, error) {
	q, err := NewQuery(r)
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
	if search != nil {
		search.Refuses = !tail
	}
	v := node.View()
	defer v.Close()
	s := &Scan{node: node, Query: q, Search: search, Epoch: v.Epoch, Tail: tail, left: r.Limit, tells: r.Progress, Most: batchPositions}
	s.deletions = v.Journal().Deletions()
	s.left = cmp.Or(s.left, math.MaxUint64)
	s.Lo, s.hi = q.From, v.Journal().Last()
	if tail {
		s.hi, s.Wakes = math.MaxUint64, wake.OfQuery(&q)
	}
	if q.To != 0 {
		s.hi = min(s.hi, q.To)
	}
	if q.From == 0 && (r.Cursor == "" || q.Reverse) {
		s.Lo = v.Journal().Begin(q)
	}
	s.Looked = max(s.Lo, 1) - 1
	if q.Reverse {
		s.Looked = s.hi + 1
		s.warnsAtEnd = q.From == 0 || q.To == 0 || q.From < q.To // a read of one position shows whether its event is there
	}
	if r.Cursor != "" {
		s.resumed = true
		if err := s.resume(r.Cursor); err != nil {
			return nil, err
		}
	}
	if q.From == 0 && r.Cursor == "" && !q.Reverse {
		if s.Warning, err = readWarning(v, q); err != nil {
			return nil, apierror.TryAgainIfCompacted(err)
		}
	}
	return s, v.Journal().CheckFrom(q, s.Lo)
}

// CheckWhole returns *event.Error compacted where an event from a position on may be missing.
func (s *Scan) CheckWhole(v *core.View, from event.Position) error {
	if from > v.Journal().Ruled() {
		return nil
	}
	for _, typ := range s.Whole {
		q := s.Query
		q.Types = []string{typ}
		if err := v.Journal().CheckFrom(q, from); err != nil {
			return err
		}
	}
	return nil
}

func (s *Scan) resume(text string) error {
	c, err := log.ParseCursor(filter.JournalCursor(text), s.Epoch)
	if err != nil {
		return err
	}
	c.Filter = s.Search.mixInto(c.Filter)
	if _, err := c.Resume(s.Query); err != nil {
		return err
	}
	if s.Search != nil {
		if s.Search.findings, err = s.Search.Where.FindingsAt(text); err != nil {
			return err
		}
	}
	if err := s.CountFrom(c.Began); err != nil {
		return err
	}
	switch {
	case !s.Query.Reverse && c.Position >= s.Lo:
		s.Looked, s.Lo = c.Position, c.Position+1
	case s.Query.Reverse && c.Position <= s.hi:
		s.Looked, s.hi = c.Position, max(c.Position, 1)-1
	}
	return nil
}

// Over reports that there is nothing left to look at, ever.
func (s *Scan) Over() bool { return s.hi < s.Lo || s.left == 0 }

// End returns the last position that a forward read looks at; 0: it has no end, or
// there is nothing.
func (s *Scan) End() event.Position {
	if s.Tail || s.Query.Reverse {
		return 0
	}
	return s.hi
}

// Batch gives the next events to emit and moves behind them. emit's record is valid
// during the call; emit returns how many bytes it made of it. caughtUp says that a tail
// has looked at all events.
func (s *Scan) Batch(emit func(*log.Record) (bytes int, err error)) (events int, caughtUp bool, err error) {
	if s.Over() {
		return 0, true, nil
	}
	v := s.node.View()
	defer v.Close()
	if v.Epoch != s.Epoch {
		return 0, false, event.Errorf(event.CodeEpochChanged, "the cluster's epoch changed from %s to %s", s.Epoch, v.Epoch)
	}
	rights, err := s.checkRights()
	if err != nil {
		return 0, false, err
	}
	if err := s.warnOfNewGaps(v); err != nil {
		return 0, false, err
	}
	if s.Query.Reverse && s.Query.From == 0 {
		s.Lo = max(s.Lo, v.Journal().Begin(s.Query)) // it goes down to whatever is first
	}
	window := s.Query
	window.From, window.To = s.window(v.Journal().Last())
	if window.To < window.From {
		return 0, true, nil
	}
	if err := s.CheckWhole(v, window.From); err != nil {
		return 0, false, err
	}
	narrowed := window
	if narrowed.To, err = LastMatch(v, window); err != nil {
		return 0, false, err
	}
	r := v.Journal().Read(narrowed)
	defer r.Close()
	hidden := 0
	var record log.Record // one for all: emit makes it escape
	searched := s.Search.newBatch()
	most := BatchBytes
	if s.isTight {
		most = backend.SmallBatch / 2
	}
	for bytes := 0; events < BatchEvents && bytes < most && hidden < batchHidden && s.left > 0 && !searched.spent(); {
		if !r.Next() {
			if err := r.Err(); err != nil {
				return events, false, err
			}
			s.move(window.From, window.To)
			return events, s.hi < s.Lo || !s.Query.Reverse && s.Lo > v.Journal().Last(), nil
		}
		record = r.Record()
		hides, err := rights.HidesIn(v, &s.Query, &record)
		if err != nil {
			return events, false, err
		}
		if hides {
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
func (s *Scan) window(last event.Position) (lo, hi event.Position) {
	lo, hi = s.Lo, min(s.hi, last)
	if hi < lo || hi-lo < s.Most {
		return lo, hi
	}
	if s.Query.Reverse {
		return hi - s.Most + 1, hi
	}
	return lo, lo + s.Most - 1
}

// LastMatch returns up to where a window is worth a search: no event of a stream comes after
// the one that the state knows as its last. It is never below the window's beginning.
func LastMatch(v *core.View, window log.Query) (event.Position, error) {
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
func (s *Scan) move(lo, hi event.Position) {
	if s.Query.Reverse {
		s.Looked, s.hi = lo, lo-1
	} else {
		s.Looked, s.Lo = hi, hi+1
	}
}

// AppendProgress appends to a ReadResponse how far the read is.
func (s *Scan) AppendProgress(response []byte) []byte {
	response = wire.AppendResponseCursor(response, s.Cursor())
	if s.tells {
		response = wire.AppendResponsePosition(response, uint64(s.Looked))
	}
	s.told = s.Looked
	response = wire.AppendWhereWarnings(response, s.TakeWhereWarnings())
	return wire.AppendResponseWarning(response, s.TakeWarning())
}

// Patience returns for how long the reader may hear nothing: less, if there is something to tell and
// it wants to know.
func (s *Scan) Patience(usual time.Duration) time.Duration {
	if s.tells && s.Looked > s.told {
		return min(usual, soon)
	}
	return usual
}

// Cursor returns the cursor with which another read continues this one.
func (s *Scan) Cursor() string {
	cursor := log.EncodeCursor(log.Cursor{
		Epoch: s.Epoch, Position: s.Looked, Reverse: s.Query.Reverse,
		Filter: s.Search.mixInto(s.Query.Hash()), Began: s.Began(),
	})
	if s.Search != nil {
		cursor = s.Search.findings.ExtendCursor(cursor)
	}
	return cursor + s.reliance.suffix
}
