package engine

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"github.com/edri-io/edri/internal/wire"
	"github.com/edri-io/edri/workflows"
)

// A retried run is late for the events that came while it was failed. If its next wait began now, it would
// miss all but the first. So a wait without a position begins after a late event, and is late itself, if:
//
//   - the advance that consumes the event opens it, or
//   - it selects the same events as the wait before, and follows within nextWaitWithin.
//
// This ends when a late wait finds no event in the journal.

// nextWaitWithin leaves a loop the time for its steps. A much later wait is not meant for old events.
const nextWaitWithin = time.Minute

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
	selector := selectorOf(data)
	deadline, after, err := w.lateRow(kindNextWait, r.number, selector)
	if err != nil {
		return err
	}
	c.after = w.lateEvent
	if after != 0 && w.now() <= int64(deadline) {
		c.after = after
	}
	w.putLateWait(r, c.seq, selector, c.after)
	return w.awaitEvent(r, c)
}

func (w *work) putLateWait(r *run, seq, selector, after uint64) {
	if after != 0 {
		w.tx.Put(pairKey(kindLateWait, r.number, seq), pair(selector, after))
	}
}

func (w *work) putNextWait(r *run, selector, after uint64) {
	w.tx.Put(pairKey(kindNextWait, r.number, selector), pair(uint64(later(w.now(), int64(nextWaitWithin))), after))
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
	selector, after, err := w.lateRow(kindLateWait, r.number, numberOf(e.data, "seq"))
	if after != 0 {
		w.lateEvent = position
		w.putNextWait(r, selector, position)
	}
	return err
}

// dropLateWait leaves the events of a late wait, which the code has given up, to the next wait.
func (w *work) dropLateWait(r *run, seq uint64) error {
	if !r.marked(markRetried) {
		return nil
	}
	selector, after, err := w.lateRow(kindLateWait, r.number, seq)
	if after != 0 {
		w.tx.Delete(pairKey(kindLateWait, r.number, seq))
		w.putNextWait(r, selector, after)
	}
	return err
}

// catchUp is called when the journal has no event for a wait.
func (w *work) catchUp(number, seq uint64) error {
	selector, after, err := w.lateRow(kindLateWait, number, seq)
	if after != 0 {
		w.tx.Delete(pairKey(kindLateWait, number, seq))
		w.tx.Delete(pairKey(kindNextWait, number, selector))
	}
	return err
}

// lateRow reads the row of a late or a next wait. The position is 0 if there is none.
func (w *work) lateRow(kind byte, number, of uint64) (value, position uint64, err error) {
	row, err := w.tx.Get(pairKey(kind, number, of))
	if row == nil || err != nil {
		return 0, 0, err
	}
	return parsePair(row, "late wait for an event")
}
