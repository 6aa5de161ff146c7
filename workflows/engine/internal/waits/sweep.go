package waits

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// The leader sweeps a late group: it reads the group's first late events once, and compares them with each wait.
//
// A sweep gives a Finding for each wait that has its event, and one that narrows the late range. That last Finding stops
// before the first matching event. So it is true even if the commit of another Finding fails.

const (
	// maxSweepPairs is about how many times one sweep compares an event with a wait.
	maxSweepPairs = 5_000_000
	// minSweepEvents keeps the decoding of very many waits worth its time.
	minSweepEvents = 250
)

type lateEvent struct {
	record   log.Record
	appended core.Appended
	header   event.Header
	// finding is nil until a wait has matched the event.
	finding *Finding
}

// sweep takes the key and the content of a row 'l'.
func sweep(v *core.View, key, row []byte) (found []Finding, err error) {
	group := rows.NameKey(rows.KindWaiter, key[1:])
	late, err := parseLate(row, nil)
	if err != nil {
		return nil, err
	}
	events, through, err := readLateEvents(v, group, late)
	if event.CodeOf(err) == event.CodeCompacted { // a file was deleted meanwhile, so try again
		return []Finding{{group: group}}, nil
	}
	if err != nil {
		return nil, err
	}
	it := v.Scan(rows.Table, group, rows.PrefixEnd(group), false)
	defer it.Close()
	for bytes := 0; it.Next(); {
		if len(found) == MaxMatched || bytes > MaxMatchedBytes {
			return found, nil
		}
		a, err := ParseAwaited(it.Value())
		if err != nil {
			return nil, err
		}
		e, err := firstMatch(&a, events)
		if err != nil {
			return nil, err
		}
		if e == nil {
			continue
		}
		through = min(through, e.record.Position-1)
		if a.Back {
			continue // its own search may find an earlier event
		}
		o, err := e.findingFor(v, it.Key())
		if err != nil {
			return nil, err
		}
		found = append(found, o)
		bytes += len(o.Data)
	}
	return append(found, Finding{group: group, Through: uint64(through)}), it.Err()
}

// readLateEvents returns the first late events of a group, and the position up to which it has read.
func readLateEvents(v *core.View, group []byte, late lateRange) (events []lateEvent, through event.Position, err error) {
	typ, _, _, ok := SplitWaiter(append(rows.Clone(group), rows.Pair(0, 0)...))
	if !ok {
		return nil, 0, rows.ErrCorrupt
	}
	waiting, err := countWaits(v, group, maxSweepPairs/minSweepEvents)
	if waiting == 0 || err != nil {
		return nil, late.through, err
	}
	query := log.Query{Types: []string{typ}, From: max(late.after+1, v.Journal().First()), To: late.through}
	records := v.Journal().WithPurged().Read(query)
	defer records.Close()
	for spent := 0; records.Next(); {
		rec := records.Record()
		if spent >= MaxLookEvents || len(events) >= maxSweepPairs/waiting {
			return events, rec.Position - 1, nil
		}
		spent += costOf(&rec)
		e := lateEvent{record: rec.Clone()}
		if e.appended, e.header, err = scan(&e.record); err != nil {
			return nil, 0, err
		}
		events = append(events, e)
	}
	return events, late.through, records.Err()
}

// countWaits counts the waits of a group, up to a limit.
func countWaits(v *core.View, group []byte, limit int) (count int, err error) {
	it := v.Scan(rows.Table, group, rows.PrefixEnd(group), false)
	defer it.Close()
	for count < limit && it.Next() {
		count++
	}
	return count, it.Err()
}

// firstMatch returns the first of some events that a wait accepts, or nil.
func firstMatch(a *Awaited, events []lateEvent) (*lateEvent, error) {
	wanted, err := a.conditions()
	if err != nil {
		return nil, err
	}
	for i := range events {
		if e := &events[i]; e.record.Position > a.behind && wanted.selects(&e.appended, &e.header, true) {
			return e, nil
		}
	}
	return nil, nil
}

// findingFor returns the Finding that gives the event to the wait with a row key. If the event was purged, the wait fails.
func (e *lateEvent) findingFor(v *core.View, waiter []byte) (Finding, error) {
	if e.finding == nil {
		e.finding = new(Finding)
		if gone := v.Journal().CheckShown(&e.record); gone != nil {
			e.finding.position = uint64(e.record.Position)
			e.finding.Failed = compactedEvents(gone, max(v.Journal().First(), event.AsError(gone).First))
		} else if err := e.finding.take(&e.record); err != nil {
			return Finding{}, err
		}
	}
	o := *e.finding
	o.Number, o.Seq = binary.BigEndian.Uint64(waiter[len(waiter)-16:]), rows.LastNumber(waiter)
	return o, nil
}
