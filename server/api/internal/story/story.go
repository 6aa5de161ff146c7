package story

import (
	"cmp"
	"context"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

const (
	// MaxEvents is how many events a story has at most.
	MaxEvents = 1000
	// maxRead is how many records each direction of a search reads. A lookup by position or in an index
	// counts as lookupCost records.
	maxRead    = 2_000_000
	lookupCost = 8
	// maxEntries is how many events of correlations each direction keeps in memory.
	maxEntries = 200_000
	// window is how many positions before and after an event are searched without an index.
	window = 1024
)

// Source is where a story is looked for.
type Source struct {
	Journal *log.View
	// Hides reports the events that the reader may not see; nil: none.
	Hides func(r *log.Record) bool
	// Settled returns the last positions before the commits that settled an event, as far as they
	// are known. It may be nil.
	Settled func(r *log.Record) ([]event.Position, error)
}

// Story is a tree of events.
type Story struct {
	Events []Event // by position
	// Missing counts the events beyond MaxEvents. More is true if the search stopped at its bounds.
	Missing int
	More    bool
	// DeletedCause is the cause of the first event, if retention has deleted it.
	DeletedCause event.Position
}

// Event is an event's place in a story.
type Event struct {
	Position event.Position
	Parent   event.Position // 0: it is the first
	steps    int            // from the chosen event
}

// search is the work on one story.
type search struct {
	Source
	ctx    context.Context
	chosen event.Position
	story  Story

	read, kept int // what is left of maxRead and maxEntries
	blocks     map[event.Position]*block
}

// Of returns the story of the event at a position. An event that the reader may not see is not_found.
func Of(ctx context.Context, from Source, p event.Position) (Story, error) {
	s := &search{Source: from, ctx: ctx, chosen: p, blocks: map[event.Position]*block{}}
	r, err := s.Journal.Get(p)
	if err != nil {
		return Story{}, err
	}
	e, err := s.entryOf(&r)
	if err != nil {
		return Story{}, err
	}
	if e.hidden {
		return Story{}, event.Errorf(event.CodeNotFound, "position %d has no event that you may read", p)
	}
	for _, direction := range []func(*entry) error{s.causes, s.consequences} {
		s.read, s.kept = maxRead, maxEntries
		if err := cmp.Or(direction(e), ctx.Err()); err != nil {
			return Story{}, err
		}
	}
	s.keepNearest()
	return s.story, nil
}

// keepNearest cuts the story to MaxEvents. It stays one tree: the way from the chosen event to a kept event
// has only nearer events.
func (s *search) keepNearest() {
	events := s.story.Events
	if len(events) > MaxEvents {
		slices.SortFunc(events, func(a, b Event) int { return cmp.Or(a.steps-b.steps, cmp.Compare(a.Position, b.Position)) })
		if slices.ContainsFunc(events[MaxEvents:], func(e Event) bool { return e.Position < s.chosen }) {
			s.story.DeletedCause = 0 // it was the cause of an event that is left out
		}
		s.story.Missing, events = len(events)-MaxEvents, events[:MaxEvents]
	}
	slices.SortFunc(events, func(a, b Event) int { return cmp.Compare(a.Position, b.Position) })
	events[0].Parent = 0
	s.story.Events = events
}

// spend takes from the search's bounds, and reports whether it may go on.
func (s *search) spend(read, kept int) bool {
	s.read, s.kept = s.read-read, s.kept-kept
	if s.read < 0 || kept > 0 && s.kept < 0 || read > 1 && s.ctx.Err() != nil {
		s.story.More = true
		return false
	}
	return true
}

// get returns the event at a position, nil if it is deleted or not there yet.
func (s *search) get(p event.Position) (*entry, error) {
	s.read -= lookupCost
	r, err := s.Journal.Get(p)
	switch event.CodeOf(err) {
	case "":
		return s.entryOf(&r)
	case event.CodeCompacted, event.CodeNotFound, event.CodeInvalid:
		return nil, nil
	}
	return nil, err
}

// each calls f for the records of a query that retention has left, until f returns false.
func (s *search) each(q log.Query, f func(*log.Record) (bool, error)) error {
	if q.From = max(q.From, s.Journal.Begin(q)); q.From > s.Journal.Last() || q.To != 0 && q.From > q.To {
		return nil
	}
	records := s.Journal.Read(q)
	defer records.Close()
	var r log.Record
	for records.Next() {
		r = records.Record()
		if more, err := f(&r); !more || err != nil {
			return err
		}
	}
	return records.Err()
}

// correlated returns the events that a query of one correlation selects.
func (s *search) correlated(q log.Query) (list []*entry, err error) {
	if !s.spend(8*lookupCost, 0) {
		return nil, nil
	}
	err = s.each(q, func(r *log.Record) (bool, error) {
		if !s.spend(1, 1) {
			return false, nil
		}
		e, err := s.entryOf(r)
		list = append(list, e)
		return true, err
	})
	return list, err
}
