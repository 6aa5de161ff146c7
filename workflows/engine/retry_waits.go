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
func (w *work) awaitNext(r *run, c awaitEvent, data []byte) error {
	if !r.marked(markRetried) || c.after != 0 {
		return w.awaitEvent(r, c)
	}
	l := lateWait{selector: selectorOf(data), after: w.lateEvent}
	row, err := w.tx.Get(pairKey(kindNextWait, r.number, l.selector))
	if err != nil {
		return err
	}
	if row != nil {
		since, after, err := parsePair(row, "next wait for an event")
		if err != nil {
			return err
		}
		l.after = after
		l.pause = max(w.now()-int64(since), 0)
	}
	w.putLateWait(r, c.seq, l)
	c.after = l.after
	return w.awaitEvent(r, c)
}

func (w *work) putLateWait(r *run, seq uint64, l lateWait) {
	if l.after != 0 {
		w.tx.Put(pairKey(kindLateWait, r.number, seq), binary.BigEndian.AppendUint64(pair(l.selector, l.after), uint64(l.pause)))
	}
}

func (w *work) putNextWait(r *run, selector, after uint64, since int64) {
	w.tx.Put(pairKey(kindNextWait, r.number, selector), pair(uint64(since), after))
}

// passLateEvent is called before an entry is consumed, which may be the event of a late wait.
func (w *work) passLateEvent(r *run, number uint64) error {
	if !r.marked(markRetried) {
		return nil
	}
	row, err := w.tx.Get(pairKey(kindEntry, r.number, number))
	if row == nil || err != nil {
		return err
	}
	e, err := parseEntry(row)
	if err != nil || string(e.kind) != workflows.KindEvent {
		return err
	}
	position := numberOf(e.data, "position")
	l, err := parseLateWait(w.tx.Get(pairKey(kindLateWait, r.number, numberOf(e.data, "seq"))))
	if l.after != 0 {
		w.lateEvent = position
		w.putNextWait(r, l.selector, position, w.now())
	}
	return err
}

// dropLateWait leaves the events of a late wait, which the code has given up, to the next wait.
func (w *work) dropLateWait(r *run, seq uint64) error {
	if !r.marked(markRetried) {
		return nil
	}
	l, err := parseLateWait(w.tx.Get(pairKey(kindLateWait, r.number, seq)))
	if l.after != 0 {
		w.tx.Delete(pairKey(kindLateWait, r.number, seq))
		w.putNextWait(r, l.selector, l.after, w.now()-l.pause)
	}
	return err
}

// catchUp is called when the journal has no event for a wait.
func (w *work) catchUp(number, seq uint64) error {
	l, err := parseLateWait(w.tx.Get(pairKey(kindLateWait, number, seq)))
	if l.after != 0 {
		w.tx.Delete(pairKey(kindLateWait, number, seq))
		w.tx.Delete(pairKey(kindNextWait, number, l.selector))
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
