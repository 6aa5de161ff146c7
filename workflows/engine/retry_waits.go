package engine

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// A retried run is late for the events that came while it was failed. If its next wait began now, it would
// miss all but the first. So a wait without a position begins after a late event, and is late itself, if:
//
//   - the advance that consumes the event opens it, or
//   - it selects the same events as the wait before. If the code took some time between the two, the wait
//     begins that long after the event, as it would have without the failure.
//
// This ends when a late wait finds no event in the journal. A history does not say to which branch any other
// wait belongs. Such a wait begins now, and the plan warns of it.

// lateWait is the row 'L'.
type lateWait struct {
	selector uint64
	after    uint64 // a position; 0: the wait is not late
	pause    int64  // nanoseconds from that event to the beginning of the wait
}

func parseLateWait(row []byte, err error) (lateWait, error) {
	if row == nil || err != nil {
		return lateWait{}, err
	}
	b := wire.ReadRow(row)
	l := lateWait{selector: b.BE8(), after: b.BE8(), pause: int64(b.BE8())}
	return l, b.Done(errRow, "late wait for an event")
}

// selectorOf is equal for the records of waits that select the same events.
func selectorOf(data []byte) uint64 {
	var b []byte
	for _, part := range [...]string{"type", "filter", "match", "stream_prefix"} {
		b = wire.AppendText(b, string(member(data, part).raw))
	}
	sum := sha256.Sum256(b)
	return binary.BigEndian.Uint64(sum[:])
}

// awaitNext executes await_event. data is that of its record.
func (m *eventMatcher) awaitNext(r *run, c awaitEvent, data []byte) error {
	if !r.marked(markRetried) || c.after != 0 {
		return openWait(m.tx, r, c)
	}
	l := lateWait{selector: selectorOf(data), after: m.lateEvent}
	row, err := m.tx.Get(pairKey(kindNextWait, r.number, l.selector))
	if err != nil {
		return err
	}
	if row != nil {
		since, after, err := parsePair(row, "next wait for an event")
		if err != nil {
			return err
		}
		l.after = after
		l.pause = max(entryTime(m.tx)-int64(since), 0)
	}
	putLateWait(m.tx, r, c.seq, l)
	c.after = l.after
	return openWait(m.tx, r, c)
}

func putLateWait(tx *core.Tx, r *run, seq uint64, l lateWait) {
	if l.after != 0 {
		tx.Put(pairKey(kindLateWait, r.number, seq), binary.BigEndian.AppendUint64(pair(l.selector, l.after), uint64(l.pause)))
	}
}

func putNextWait(tx *core.Tx, r *run, selector, after uint64, since int64) {
	tx.Put(pairKey(kindNextWait, r.number, selector), pair(uint64(since), after))
}

// passLateEvent is called before an entry is consumed, which may be the event of a late wait.
func (m *eventMatcher) passLateEvent(r *run, number uint64) error {
	if !r.marked(markRetried) {
		return nil
	}
	row, err := m.tx.Get(pairKey(kindEntry, r.number, number))
	if row == nil || err != nil {
		return err
	}
	e, err := parseEntry(row)
	if err != nil || string(e.kind) != workflows.KindEvent {
		return err
	}
	position := numberOf(e.data, "position")
	l, err := parseLateWait(m.tx.Get(pairKey(kindLateWait, r.number, numberOf(e.data, "seq"))))
	if l.after != 0 {
		m.lateEvent = position
		putNextWait(m.tx, r, l.selector, position, entryTime(m.tx))
	}
	return err
}

// dropLateWait leaves the events of a late wait, which the code has given up, to the next wait.
func dropLateWait(tx *core.Tx, r *run, seq uint64) error {
	if !r.marked(markRetried) {
		return nil
	}
	l, err := parseLateWait(tx.Get(pairKey(kindLateWait, r.number, seq)))
	if l.after != 0 {
		tx.Delete(pairKey(kindLateWait, r.number, seq))
		putNextWait(tx, r, l.selector, l.after, entryTime(tx)-l.pause)
	}
	return err
}

// catchUp is called when the journal has no event for a wait.
func catchUp(tx *core.Tx, number, seq uint64) error {
	l, err := parseLateWait(tx.Get(pairKey(kindLateWait, number, seq)))
	if l.after != 0 {
		tx.Delete(pairKey(kindLateWait, number, seq))
		tx.Delete(pairKey(kindNextWait, number, l.selector))
	}
	return err
}

// beginning returns the stamp before which a late wait takes no events; 0: there is none.
func (o *looked) beginning(v *core.View) (int64, error) {
	l, err := parseLateWait(v.Get(machineName, pairKey(kindLateWait, o.number, o.seq)))
	if l.pause == 0 || err != nil {
		return 0, err
	}
	rec, err := v.Journal().WithPurged().Get(event.Position(l.after))
	if event.CodeOf(err) == event.CodeCompacted {
		return 0, nil
	}
	return later(rec.Stamp, l.pause), err
}

// forgetLateEvent keeps the next wait from beginning at the late event that was consumed last.
func (m *eventMatcher) forgetLateEvent() { m.lateEvent = 0 }
