package waits

import (
	"cmp"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	// MaxLookEvents and maxLookBytes limit how much of the journal the leader reads at a time for one waiting run. The
	// leader then commits how far it has searched, so that other waits get their turn.
	MaxLookEvents = 10_000
	maxLookBytes  = 16 << 20
	// probeEvents is how many events a search reads before it asks for their digests (digests.go).
	probeEvents = 8
)

// costOf returns what reading an event counts towards MaxLookEvents.
func costOf(rec *log.Record) int { return 1 + len(rec.Event)/(maxLookBytes/MaxLookEvents) }

func scan(rec *log.Record) (core.Appended, event.Header, error) {
	h, err := event.ScanHeader(rec.Event)
	return core.Appended{Stream: rec.Stream, Position: rec.Position, Event: rec.Event}, h, err
}

// Search returns a query for the wait's candidate events after a position, and a function that tests each candidate.
func (o *Finding) Search(v *core.View, after event.Position) (query log.Query, selects func(*log.Record) (bool, error), _ error) {
	typ, wanted, err := o.wait(v)
	return o.query(typ, &wanted, after), wanted.selectsRecord, err
}

// SearchFor is like Search, but takes the wait as an argument instead of reading its row.
func (o *Finding) SearchFor(typ string, a *Awaited, after event.Position) (query log.Query, selects func(*log.Record) (bool, error), _ error) {
	wanted, err := a.conditions()
	return o.query(typ, &wanted, after), wanted.selectsRecord, err
}

// wait returns the event type and the conditions of the finding's wait.
func (o *Finding) wait(v *core.View) (typ string, wanted conditions, _ error) {
	waiter, err := v.Get(rows.Table, rows.PairKey(rows.KindAwait, o.Number, o.Seq))
	if err != nil {
		return "", wanted, err
	}
	typ, _, _, ok := SplitWaiter(waiter)
	if !ok {
		return "", wanted, rows.ErrCorrupt
	}
	row, err := v.Get(rows.Table, rows.Clone(waiter))
	if err != nil {
		return "", wanted, err
	}
	a, err := ParseAwaited(rows.Clone(row))
	if err == nil {
		wanted, err = a.conditions()
	}
	return typ, wanted, err
}

func (o *Finding) query(typ string, c *conditions, after event.Position) log.Query {
	return log.Query{
		Types: []string{typ}, Stream: c.match["stream"], StreamPrefix: c.prefix, Subject: c.match["subject"], Source: c.match["source"],
		Correlation: c.match[event.AttrCorrelation], From: after + 1, To: event.Position(o.Through),
	}
}

func (c *conditions) selectsRecord(rec *log.Record) (bool, error) {
	e, h, err := scan(rec)
	return err == nil && c.selects(&e, &h, true), err
}

// Searcher searches the journal for the waits of one leader. One goroutine uses it. The zero value is ready.
type Searcher struct{ digests digests }

// lookIn searches for the first event after a position that matches the wait of o.
func (s *Searcher) lookIn(v *core.View, o *Finding, after event.Position) error {
	typ, wanted, err := o.wait(v)
	if err != nil {
		return err
	}
	beginning, err := o.beginning(v)
	if err != nil {
		return err
	}
	query := o.query(typ, &wanted, after)
	selects := func(rec *log.Record) (bool, error) {
		if rec.Stamp < beginning {
			return false, nil
		}
		return wanted.selectsRecord(rec)
	}
	shape, digest := wanted.index()
	if shape == "" {
		return o.Find(v, query, selects)
	}
	for budget := MaxLookEvents; budget > 0 && query.From <= query.To; {
		o.Through = uint64(query.To)
		spent, err := o.find(v, query, selects, probeEvents)
		if err != nil || o.endsWait() || o.Through == uint64(query.To) {
			return err
		}
		budget -= spent
		query.From = event.Position(o.Through) + 1
		// If a file was deleted meanwhile, the next probe decides whether the wait has lost an event.
		if query.From, err = s.digests.skip(v, query, shape, digest, &budget); err != nil && event.CodeOf(err) != event.CodeCompacted {
			return err
		}
		o.Through = uint64(min(query.From-1, query.To))
	}
	return nil
}

// Find executes a search, and stores the result in o. If needed events were deleted, it sets o.Failed.
func (o *Finding) Find(v *core.View, query log.Query, selects func(*log.Record) (bool, error)) error {
	_, err := o.find(v, query, selects, MaxLookEvents)
	return err
}

// find is Find with a budget. It returns the cost of the events that it has read.
func (o *Finding) find(v *core.View, query log.Query, selects func(*log.Record) (bool, error), budget int) (spent int, err error) {
	if err = o.checkDeleted(v, query); err == nil {
		spent, err = o.findFirst(v, query, selects, budget)
	}
	if event.CodeOf(err) == event.CodeCompacted {
		o.Failed = compactedEvents(err, max(v.Journal().Begin(query), event.AsError(err).First))
		return spent, nil
	}
	return spent, err
}

// checkDeleted returns event.CodeCompacted if a search would miss events that may have left the disks.
func (o *Finding) checkDeleted(v *core.View, query log.Query) error {
	typ := query.Types[0]
	deleted, err := v.DeletedOfType(typ, query)
	if err != nil {
		return err
	}
	if deleted.Purged >= query.From {
		// Like any purge, that of deleted runs' data counts only from the start of the run's chain on.
		owed, err := chainStart(v, o.Number)
		if err != nil {
			return err
		}
		if deleted.Purged > owed {
			return deletedUpTo(typ, deleted.Purged, "the deletion of runs")
		}
	}
	if deleted.Ruled >= query.From {
		return deletedUpTo(typ, deleted.Ruled, "a rule of retention")
	}
	if query.From <= max(deleted.Unknown, deleted.Stream) {
		return v.Journal().CheckFrom(query, query.From)
	}
	return v.Journal().WithPurged().CheckFrom(query, query.From) // rules have deleted only other types
}

func deletedUpTo(typ string, last event.Position, by string) error {
	e := event.Errorf(event.CodeCompacted, "%s has removed events of the type %s up to position %d", by, typ, last)
	e.First = last + 1
	return e
}

// findFirst stores the first matching event in o.
//
// It returns event.CodeCompacted if that event was purged. This applies only to events since the start of the run, or
// of its first predecessor.
func (o *Finding) findFirst(v *core.View, query log.Query, selects func(*log.Record) (bool, error), budget int) (spent int, _ error) {
	records := v.Journal().WithPurged().Read(query)
	defer records.Close()
	for records.Next() {
		rec := records.Record()
		if spent >= budget {
			o.Through = uint64(rec.Position - 1)
			return spent, nil
		}
		spent += costOf(&rec)
		selected, err := selects(&rec)
		if err != nil {
			return spent, err
		}
		if !selected {
			continue
		}
		gone := v.Journal().CheckShown(&rec)
		if gone == nil {
			return spent, o.take(&rec)
		}
		if owed, err := chainStart(v, o.Number); err != nil || rec.Position > owed {
			return spent, cmp.Or(err, gone)
		}
	}
	return spent, records.Err()
}

func (o *Finding) take(rec *log.Record) error {
	e, h, err := scan(rec)
	if err != nil {
		return err
	}
	o.position, o.stream, o.Stamp = uint64(rec.Position), []byte(rec.Stream), rec.Stamp
	o.revision = uint64(rec.Revision)
	o.Data, o.Failed, err = receivedEvent(&e, &h)
	return err
}

// compactedEvents returns the JSON error that a run gets if events that it waits for may have been deleted.
func compactedEvents(err error, first event.Position) []byte {
	var details, failure jsonwrite.Object
	details.Number("first", uint64(first))
	failure.Text("type", []byte(run.ErrorCompacted))
	failure.Text("message", []byte("events that the run waits for may be gone: "+err.Error()))
	return failure.JSON("details", details.Done()).JSON("final", []byte("true")).Done()
}

// maxLooks is the number of findings at which LookFrom stops.
const maxLooks = 100

// LookFrom searches the journal for the events that runs wait for: first for single waits, and then for late groups. It
// starts at the given row key, and also returns the key at which to continue, or nil if no waits remain.
func (s *Searcher) LookFrom(v *core.View, from []byte) (found []Finding, last []byte, err error) {
	found, last, err = lookAtRows(v, rows.KindLook, from, nil, s.lookForOne)
	if last != nil || err != nil || v.Feature < feature.IndexedWaits {
		return found, last, err
	}
	return lookAtRows(v, rows.KindLate, from, found, sweep)
}

// lookAtRows adds the findings for the rows of a kind, from a key on.
func lookAtRows(v *core.View, kind byte, from []byte, found []Finding, look func(v *core.View, key, row []byte) ([]Finding, error)) ([]Finding, []byte, error) {
	switch {
	case len(from) == 0 || from[0] < kind:
		from = []byte{kind}
	case from[0] > kind:
		return found, nil, nil
	}
	it := v.Scan(rows.Table, from, []byte{kind + 1}, false)
	defer it.Close()
	for it.Next() {
		if len(found) >= maxLooks {
			return found, rows.Clone(it.Key()), nil
		}
		more, err := look(v, it.Key(), it.Value())
		if err != nil {
			return nil, nil, err
		}
		found = append(found, more...)
	}
	return found, nil, it.Err()
}

// lookForOne takes the key and the content of a row 'j'.
func (s *Searcher) lookForOne(v *core.View, key, row []byte) ([]Finding, error) {
	after, through, err := ParseLook(row)
	if err != nil {
		return nil, err
	}
	o := Finding{Number: rows.LastNumber(key[:9]), Seq: rows.LastNumber(key), Through: through}
	err = s.lookIn(v, &o, event.Position(after))
	return []Finding{o}, err
}
