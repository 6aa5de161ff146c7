package core

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// A loss is a set of events that are deleted although a reader, such as a subscription, still needs them. View.Losses
// is the only function that finds losses. It asks each state machine through StateMachine.Losses. Purges, retention
// rules, the retention of the whole journal and dry runs all use it. The code in losses_notify.go notifies the readers,
// and losses_record.go stores their losses.

const (
	// maxLossesLooked limits how many events a search reads to count the events that readers would miss after a
	// deletion. Beyond this limit, the search looks only for the first missed event of each reader.
	maxLossesLooked = 200_000
	// If a purge deletes at most maxListed events, their positions are read once and reused to check each reader that
	// may still need the events.
	maxListed = 1000
)

// Deletion selects events that are about to be deleted.
type Deletion struct {
	By Cause
	// An empty name or prefix matches all events.
	Stream, StreamPrefix, TypePrefix string
	// From and To are the first and the last position of the range to delete.
	From, To event.Position
	// This field limits the deletion to single events, by their positions in ascending order. Such events are deleted
	// along with a purge (purge.go). If the field is nil, the deletion covers the whole range.
	Only []event.Position
}

// SingleEvents returns the Deletion for single events that are deleted along with a purge.
func SingleEvents(positions []event.Position) Deletion {
	d := Deletion{By: ByPurge, Only: slices.Sorted(slices.Values(positions))}
	if len(d.Only) > 0 {
		d.From, d.To = d.Only[0], d.Only[len(d.Only)-1]
	}
	return d
}

// Query returns a query for the deletion's events. The query selects the whole range, even if the deletion is limited
// to single events (Only).
func (d Deletion) Query() log.Query {
	return log.Query{Stream: d.Stream, StreamPrefix: d.StreamPrefix, TypePrefix: d.TypePrefix, From: d.From, To: d.To}
}

// Loss describes events that are about to be deleted although one reader, such as a subscription, still needs them.
type Loss struct {
	Owner
	// Events counts the deleted events that the reader still needs. More is true if counting stopped early.
	//
	// If Events is 0, the Loss is still passed to the deleting commit, but is not listed in Plan.Losses.
	Events uint64
	More   bool
	// The deleted events that the reader still needs lie between the positions From and To, inclusive.
	From, To event.Position
	// The reader protects an event from retention until the event is older than HoldAge, or more than HoldBytes of the
	// journal follow it. A HoldAge of 0 means that the protection has no limit.
	HoldAge   time.Duration
	HoldBytes uint64
	// Key identifies the reader for StateMachine.Lose, which tells the reader about the deletion. Key is nil if the
	// reader needs no notice, because its read will fail.
	Key []byte

	machine   string
	positions Ranges
}

// Lost returns the events that the reader loses.
func (l *Loss) Lost() Lost {
	return Lost{Events: min(l.Events, l.positions.Size()), More: l.More, Positions: l.positions}
}

// Search holds the progress of a search for readers that still need the events of one planned deletion.
type Search struct {
	Deletion
	View *View

	listed []event.Position // positions of all events of the deletion; nil if they were not listed
	looked int
}

// Losses returns the readers, such as subscriptions, that still need events which the given deletion would remove. The
// error has the code compacted if a journal file was deleted during the search.
func (v *View) Losses(d Deletion) (all []Loss, err error) {
	s := &Search{Deletion: d, View: v}
	if err := s.narrow(); err != nil || s.From > s.To || v.mux == nil {
		return nil, err
	}
	for _, machine := range v.mux.machines {
		if machine.Losses == nil {
			continue
		}
		some, err := machine.Losses(s)
		if err != nil {
			return nil, fmt.Errorf("find the readers of %s: %w", machine.Name, err)
		}
		for _, l := range some {
			l.machine = machine.Name
			all = append(all, l)
		}
	}
	return all, nil
}

// narrow shrinks the search to the positions that have events to delete. This matters for the purge of a tenant, which
// runs one search for each of many short streams.
func (s *Search) narrow() error {
	s.From = max(s.From, s.View.journal.Begin(s.Query()))
	if s.Stream == "" || s.From > s.To {
		return nil
	}
	var list []event.Position
	r := s.View.journal.Read(s.Query())
	defer r.Close()
	for len(list) <= maxListed && r.Next() {
		list = append(list, r.Record().Position)
	}
	switch {
	case len(list) == 0:
		s.From = s.To + 1
	case len(list) > maxListed:
		s.From = list[0]
	default:
		s.From, s.listed = list[0], list
	}
	return r.Err()
}

// Deletes reports whether the event at a position still exists and is part of the deletion.
func (s *Search) Deletes(p event.Position) (bool, error) {
	if s.listed != nil || p < s.From || p > s.To {
		_, found := slices.BinarySearch(s.listed, p)
		return found, nil
	}
	if _, found := slices.BinarySearch(s.Only, p); s.Only != nil && !found {
		return false, nil
	}
	s.looked++
	record, err := s.View.journal.Get(p)
	if event.CodeOf(err) == event.CodeCompacted {
		return false, nil
	}
	return err == nil && s.Query().Matches(record), err
}

// CountAt adds the event at the given position to the count of events that a reader will miss. It does nothing unless
// the deletion includes that event. Call it with ascending positions.
func (s *Search) CountAt(l *Loss, p event.Position) error {
	if s.stopCounting(l) {
		return nil
	}
	deleted, err := s.Deletes(p)
	if deleted {
		l.add(p)
	}
	return err
}

// Count counts the events that a reader will miss, and adds them to the given Loss. An event counts if it is part of
// the deletion, matches the query, and is accepted by the callback.
func (s *Search) Count(l *Loss, q log.Query, needs func(*log.Record) (bool, error)) error {
	q, overlap := q.Within(s.Query())
	q.From = max(q.From, s.View.journal.Begin(q))
	if !overlap || q.From > q.To {
		return nil
	}
	for record, err := range s.records(q) {
		if err != nil || s.stopCounting(l) {
			return err
		}
		s.looked++
		needed, err := needs(&record)
		if err != nil {
			return err
		}
		if needed {
			l.add(record.Position)
		}
	}
	return nil
}

// records yields the events that are about to be deleted and that match the query. It stops after the first error.
func (s *Search) records(q log.Query) iter.Seq2[log.Record, error] {
	if s.Only != nil {
		return s.singleRecords(q)
	}
	return func(yield func(log.Record, error) bool) {
		r := s.View.journal.Read(q)
		defer r.Close()
		for r.Next() {
			if !yield(r.Record(), nil) {
				return
			}
		}
		if err := r.Err(); err != nil {
			yield(log.Record{}, err)
		}
	}
}

func (s *Search) singleRecords(q log.Query) iter.Seq2[log.Record, error] {
	return func(yield func(log.Record, error) bool) {
		first, _ := slices.BinarySearch(s.Only, q.From)
		for _, p := range s.Only[first:] {
			record, err := s.View.journal.Get(p)
			if event.CodeOf(err) == event.CodeCompacted || err == nil && !q.Matches(record) {
				continue
			}
			if !yield(record, err) || err != nil {
				return
			}
		}
	}
}

// stopCounting reports whether to stop counting the events that a reader will miss, because the search has
// read too many events. It stops only after one such event was found. So the count may be too low, but no
// affected reader is overlooked.
func (s *Search) stopCounting(l *Loss) bool {
	if l.Events > 0 && s.looked >= maxLossesLooked {
		l.positions.Add(l.To+1, s.To)
		l.More, l.To = true, s.To
	}
	return l.More
}

func (l *Loss) add(p event.Position) {
	if l.Events == 0 {
		l.From = p
	}
	l.Events++
	l.To = p
	l.positions.Add(p, p)
}

// Holds reports whether retention must still wait for a reader, such as a subscription. That is the case if the reader
// still protects all events of the given Loss, also from retention rules. The current time (now) is in nanoseconds
// since 1970.
func (v *View) Holds(l Loss, now int64) (bool, error) {
	if l.HoldAge == 0 {
		return true, nil
	}
	from, err := v.Bound(now, l.HoldAge, l.HoldBytes)
	return from <= l.From, err
}

// Count counts the events that a deletion would remove. The boolean result is true if there are too many to count.
func (v *View) Count(d Deletion) (events uint64, more bool, err error) {
	var all Loss
	if d.To > 0 {
		err = (&Search{Deletion: d, View: v}).Count(&all, log.Query{}, func(*log.Record) (bool, error) { return true, nil })
	}
	return all.Events, all.More, err
}

// Unreached is a place with users' data that neither a purge nor an erasure deletes.
type Unreached struct {
	Owner
	// Count is the number of items in that place, or 0 if it is unknown.
	Count uint64
}

// Unreached returns the places that may keep a copy of the purged streams' data, even after an erasure. If no purge is
// given, it returns the places that may keep any deleted data.
func (v *View) Unreached(purge *Deletion) (all []Unreached, err error) {
	if v.mux == nil {
		return nil, nil
	}
	for _, machine := range v.mux.machines {
		if machine.Unreached == nil {
			continue
		}
		some, err := machine.Unreached(v, purge)
		if err != nil {
			return nil, fmt.Errorf("look for copies of %s: %w", machine.Name, err)
		}
		all = append(all, some...)
	}
	return all, nil
}
