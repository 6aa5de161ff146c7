package waits

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

const (
	// MaxLookEvents and maxLookBytes limit how much of the journal the leader reads at a time for one waiting run. The
	// leader then commits how far it has searched, so that other waits get their turn.
	MaxLookEvents = 10_000
	maxLookBytes  = 16 << 20
)

// Search returns a query for the wait's candidate events after a position, and a function that tests each candidate.
func (o *Finding) Search(v *core.View, after event.Position) (query log.Query, selects func(*log.Record) (bool, error), _ error) {
	waiter, err := v.Get(rows.Table, rows.PairKey(rows.KindAwait, o.Number, o.Seq))
	if err != nil {
		return query, nil, err
	}
	typ, _, _, ok := SplitWaiter(waiter)
	if !ok {
		return query, nil, rows.ErrCorrupt
	}
	row, err := v.Get(rows.Table, rows.Clone(waiter))
	if err != nil {
		return query, nil, err
	}
	a, err := ParseAwaited(rows.Clone(row))
	if err != nil {
		return query, nil, err
	}
	return o.SearchFor(typ, &a, after)
}

// SearchFor is like Search, but takes the wait as an argument instead of reading its row.
func (o *Finding) SearchFor(typ string, a *Awaited, after event.Position) (query log.Query, selects func(*log.Record) (bool, error), _ error) {
	match, _, _, err := runop.ParseMatch(a.Match)
	if err != nil {
		return query, nil, rows.ErrCorrupt
	}
	query = log.Query{
		Types: []string{typ}, Stream: match["stream"], StreamPrefix: string(a.Prefix), Subject: match["subject"], Source: match["source"],
		Correlation: match[event.AttrCorrelation], From: after + 1, To: event.Position(o.Through),
	}
	return query, func(rec *log.Record) (bool, error) {
		h, err := event.ScanHeader(rec.Event)
		if err != nil {
			return false, err
		}
		return a.selects(&core.Appended{Stream: rec.Stream, Position: rec.Position, Event: rec.Event}, &h, true)
	}, nil
}

// lookIn searches for the first event after a position that matches the wait.
func (o *Finding) lookIn(v *core.View, after event.Position) error {
	query, selects, err := o.Search(v, after)
	if err != nil {
		return err
	}
	beginning, err := o.beginning(v)
	if err != nil {
		return err
	}
	return o.Find(v, query, func(rec *log.Record) (bool, error) {
		if rec.Stamp < beginning {
			return false, nil
		}
		return selects(rec)
	})
}

// Find executes a search, and stores the result in o. If needed events were deleted, it sets o.Failed.
func (o *Finding) Find(v *core.View, query log.Query, selects func(*log.Record) (bool, error)) error {
	err := v.Journal().CheckFrom(query, query.From)
	if err == nil {
		err = o.findFirst(v, query, selects)
	}
	if event.CodeOf(err) == event.CodeCompacted {
		o.Failed = compactedEvents(err, max(v.Journal().Begin(query), event.AsError(err).First))
		return nil
	}
	return err
}

// findFirst stores the first matching event in o.
//
// It returns event.CodeCompacted if that event was purged. This applies only to events since the start of the run, or
// of its first predecessor.
func (o *Finding) findFirst(v *core.View, query log.Query, selects func(*log.Record) (bool, error)) error {
	r, err := rows.ViewRun(v, o.Number)
	if err != nil {
		return err
	}
	owed, err := chainStart(v, r)
	if err != nil {
		return err
	}
	records := v.Journal().WithPurged().Read(query)
	defer records.Close()
	for n, bytes := 0, 0; records.Next(); n++ {
		rec := records.Record()
		bytes += len(rec.Event)
		if n == MaxLookEvents || bytes > maxLookBytes && n > 0 {
			o.Through = uint64(rec.Position - 1)
			return nil
		}
		selected, err := selects(&rec)
		if err != nil {
			return err
		}
		gone := v.Journal().CheckShown(&rec)
		switch {
		case selected && gone == nil:
			return o.take(&rec)
		case selected && rec.Position > owed:
			return gone
		}
	}
	return records.Err()
}

func (o *Finding) take(rec *log.Record) error {
	h, err := event.ScanHeader(rec.Event)
	if err != nil {
		return err
	}
	o.position, o.stream, o.Stamp = uint64(rec.Position), []byte(rec.Stream), rec.Stamp
	o.revision = uint64(rec.Revision)
	o.Data, o.Failed, err = receivedEvent(&core.Appended{Stream: rec.Stream, Position: rec.Position, Event: rec.Event}, &h)
	return err
}

// compactedEvents returns the JSON error that a run gets if events that it waits for may have been deleted.
func compactedEvents(err error, first event.Position) []byte {
	var details, failure jsonwrite.Object
	details.Number("first", uint64(first))
	failure.Text("type", []byte(workflows.ErrorCompacted))
	failure.Text("message", []byte("events that the run waits for may be gone: "+err.Error()))
	return failure.JSON("details", details.Done()).JSON("final", []byte("true")).Done()
}

// maxLooks is how many waits one call of LookFrom handles.
const maxLooks = 100

// LookFrom searches the journal for earlier events that runs wait for. It handles up to maxLooks waits, starting at the
// given row key. It also returns the key at which to continue, or nil if no waits remain.
func LookFrom(v *core.View, from []byte) (found []Finding, last []byte, err error) {
	it := v.Scan(rows.Table, from, []byte{rows.KindLook + 1}, false)
	defer it.Close()
	for it.Next() {
		if len(found) == maxLooks {
			return found, rows.Clone(it.Key()), nil
		}
		after, through, err := ParseLook(it.Value())
		if err != nil {
			return nil, nil, err
		}
		key := it.Key()
		o := Finding{Number: rows.LastNumber(key[:9]), Seq: rows.LastNumber(key), Through: through}
		if err := o.lookIn(v, event.Position(after)); err != nil {
			return nil, nil, err
		}
		found = append(found, o)
	}
	return found, nil, it.Err()
}
