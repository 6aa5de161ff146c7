package retention

import (
	"encoding/binary"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A step may outlast its run, and write output after the run's data was purged. Output is an ordinary append, which
// apply cannot refuse. So the leader follows all output, and purges what belongs to a purged history.
//
//	'V' 2     BE8 position up to which the output is checked
var checkedKey = []byte{rows.KindDeleted, familyDue + 1}

// lateOutput plans the purges of late output on the leader. The zero value is ready.
type lateOutput struct {
	checked event.Position // is ahead of the stored position
	unsaved int            // the events that a new leader would read again

	// Only LateOutput uses these fields. The search adds the output of ownRuns to own, instead of returning it.
	ownRuns map[uint64]string
	own     []event.Position
}

// next is like Sweep.Next. No purge of a history may be under way, because output that it has missed would pass the check.
func (l *lateOutput) next(v *core.View, now int64) (body []byte, more bool, _ error) {
	row, err := v.Get(rows.Table, checkedKey)
	if err != nil || v.Feature < feature.RunsTakeData {
		return nil, false, err
	}
	if row != nil {
		l.checked = max(l.checked, event.Position(binary.BigEndian.Uint64(row)))
	}
	late, through, err := l.search(v)
	if err != nil {
		return nil, false, err
	}
	l.checked, more = through, through < v.Mark.Last
	if len(late.positions) > 0 {
		l.checked = late.positions[0] - 1 // until the purge is committed
		if held, err := IsHeld(v, late.positions, now); held || err != nil {
			return nil, false, err
		}
	} else if l.unsaved < core.MaxPurgeList {
		return nil, false, nil
	}
	o, _, err := planBatch(v, []batched{late})
	if err != nil {
		return nil, false, err
	}
	o.checked, l.unsaved = uint64(through), 0
	return o.encode(), more, nil
}

// LateOutput returns the output from a position on whose history is purged. Another job that purges histories calls it
// afterwards, because the sweep may have passed output between that job's search and its purge.
//
// That job passes the ids of its runs by their numbers, and gets their output (own) apart from that of other runs.
func LateOutput(v *core.View, from event.Position, runs map[uint64]string) (own, others []event.Position, _ error) {
	for l := (lateOutput{checked: max(from, 1) - 1, ownRuns: runs}); l.checked < v.Mark.Last; {
		late, through, err := l.search(v)
		if err != nil {
			return nil, nil, err
		}
		own, others, l.checked = l.own, append(others, late.positions...), through
	}
	return own, others, nil
}

// search reads the next output events, and returns the late ones and the position that it has reached.
func (l *lateOutput) search(v *core.View) (late batched, through event.Position, _ error) {
	late.types = core.LastOfTypes{}
	q := log.Query{StreamPrefix: runoutput.StreamPrefix, Types: []string{runoutput.TypePart, runoutput.TypeDone}, To: v.Mark.Last}
	if q.From = max(l.checked+1, v.Journal().Begin(q)); q.From > q.To {
		return late, q.To, nil
	}
	r := v.Journal().Read(q)
	defer r.Close()
	type verdict struct{ isOwn, isPurged bool }
	verdicts := map[string]verdict{} // by try
	for read := 1; r.Next(); read++ {
		rec := r.Record()
		e, err := event.DecodeEvent(rec.Event)
		if err != nil {
			return late, 0, err
		}
		try, _, _ := strings.Cut(e.ID, "/")
		key := rec.Stream + "\x00" + try
		found, known := verdicts[key]
		if !known {
			if d, ok := runoutput.Parse(&e); ok {
				id, isOwn := l.ownRuns[d.Origin.Run]
				found.isOwn = isOwn && rec.Stream == run.OutputStream(id)
				if found.isPurged, err = hasPurgedHistory(v, &rec, d.Origin); err != nil {
					return late, 0, err
				}
			}
			verdicts[key] = found
		}
		switch {
		case found.isOwn:
			l.own = append(l.own, rec.Position)
		case found.isPurged:
			late.positions = append(late.positions, rec.Position)
			late.types.Add(&rec)
		}
		l.unsaved++
		if read == core.MaxPurgeList {
			return late, rec.Position, nil
		}
	}
	return late, q.To, r.Err()
}

// hasPurgedHistory reports whether an event is output of a run whose history the sweep or an owner's erasure has purged.
// Only these two purge a history by position. If a rule or a purge of the stream may have deleted the history instead,
// the cluster may keep the output. If the id has a later run in that case, the sweep of that run takes the output.
func hasPurgedHistory(v *core.View, rec *log.Record, origin runoutput.Origin) (bool, error) {
	head, err := v.Stream(run.HistoryStream(strings.TrimPrefix(rec.Stream, runoutput.StreamPrefix)))
	start := origin.History[0][0]
	if event.CodeOf(err) == event.CodeNotFound || err == nil && start > head.Revision {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	journal := v.Journal()
	onlyByPosition := journal.Begin(log.Query{Stream: head.Name, Types: []string{run.HistoryPrefix + run.KindStarted}}) == 1
	if !onlyByPosition && (rec.Position < head.Position || !journal.IsPurgedEvent(head.Position)) {
		return false, nil
	}
	readable, err := startOfHistory(v, head.Name, start)
	return readable == 0, err
}
