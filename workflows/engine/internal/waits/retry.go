package waits

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A retried run must not miss the events that arrived between its failure and its retry (late events). Its open wait
// gets only the first of them. So its next wait begins after the last late event that the run has consumed, unless the
// code gives a position. This is called a late wait. A wait is late if:
//
//   - the run opens the wait in the commit that consumes the event, or
//   - it selects the same events as the wait before. If the code took some time between the two, the wait
//     begins that long after the event, as it would have without the failure.
//
// The run has caught up when a late wait finds no event in the journal.
//
// All other waits accept only new events, because a history does not say to which branch of the code they belong. The
// retry's plan warns of this.

// LateWait is the row of a wait that also accepts events that arrived between the run's failure and its retry (row
// 'L').
type LateWait struct {
	Selector uint64
	After    uint64 // the position after which the wait begins, or 0 if the wait is not late
	pause    int64  // nanoseconds from that event to the beginning of the wait
}

func parseLateWait(row []byte, err error) (LateWait, error) {
	if row == nil || err != nil {
		return LateWait{}, err
	}
	b := wire.ReadRow(row)
	l := LateWait{Selector: b.BE8(), After: b.BE8(), pause: int64(b.BE8())}
	return l, b.Done(rows.ErrCorrupt, "late wait for an event")
}

// SelectorOf hashes the conditions in the history event with which a run begins to wait. Waits with the same type,
// filter, match and stream prefix get the same hash.
func SelectorOf(data []byte) uint64 {
	var b []byte
	for _, part := range [...]string{"type", "filter", "match", "stream_prefix"} {
		b = wire.AppendText(b, string(jsonread.Member(data, part).Raw))
	}
	sum := sha256.Sum256(b)
	return binary.BigEndian.Uint64(sum[:])
}

// AwaitNext executes the command await_event, which lets a run wait for an event. It also takes the JSON data of the
// command's history event. In a retried run, the wait may also accept events from before the retry.
func (m *Matcher) AwaitNext(r *rows.Run, c runop.AwaitEvent, data []byte) error {
	if !r.Marked(rows.MarkRetried) || c.After != 0 {
		return Open(m.tx, r, c)
	}
	l := LateWait{Selector: SelectorOf(data), After: m.lateEvent}
	row, err := m.tx.Get(rows.PairKey(rows.KindNextWait, r.Number, l.Selector))
	if err != nil {
		return err
	}
	if row != nil {
		since, after, err := rows.ParsePair(row, "next wait for an event")
		if err != nil {
			return err
		}
		l.After = after
		l.pause = max(rows.Now(m.tx)-int64(since), 0)
	}
	PutLateWait(m.tx, r, c.Seq, l)
	c.After = l.After
	return Open(m.tx, r, c)
}

// PutLateWait stores l, unless l.After is 0. A late wait also accepts events that arrived between the run's failure and
// its retry.
func PutLateWait(tx *core.Tx, r *rows.Run, seq uint64, l LateWait) {
	if l.After != 0 {
		tx.Put(rows.PairKey(rows.KindLateWait, r.Number, seq), binary.BigEndian.AppendUint64(rows.Pair(l.Selector, l.After), uint64(l.pause)))
	}
}

func putNextWait(tx *core.Tx, r *rows.Run, selector, after uint64, since int64) {
	tx.Put(rows.PairKey(rows.KindNextWait, r.Number, selector), rows.Pair(uint64(since), after))
}

// PassLateEvent lets a retried run read, one by one, the events that arrived between its failure and its retry. Call it
// before the run consumes an input. If the input is such an event, the run's next wait begins right after that event.
func (m *Matcher) PassLateEvent(r *rows.Run, number uint64) error {
	if !r.Marked(rows.MarkRetried) {
		return nil
	}
	row, err := m.tx.Get(rows.PairKey(rows.KindEntry, r.Number, number))
	if row == nil || err != nil {
		return err
	}
	e, err := rows.ParseEntry(row)
	if err != nil || string(e.Kind) != run.KindEvent {
		return err
	}
	position := jsonread.NumberOf(e.Data, "position")
	l, err := parseLateWait(m.tx.Get(rows.PairKey(rows.KindLateWait, r.Number, jsonread.NumberOf(e.Data, "seq"))))
	if l.After != 0 {
		m.lateEvent = position
		putNextWait(m.tx, r, l.Selector, position, rows.Now(m.tx))
	}
	return err
}

// DropLateWait is called when the code cancels a wait. If it is a late wait, the next wait begins at the same position.
// A late wait also accepts events that arrived between the run's failure and its retry.
func DropLateWait(tx *core.Tx, r *rows.Run, seq uint64) error {
	if !r.Marked(rows.MarkRetried) {
		return nil
	}
	l, err := parseLateWait(tx.Get(rows.PairKey(rows.KindLateWait, r.Number, seq)))
	if l.After != 0 {
		tx.Delete(rows.PairKey(rows.KindLateWait, r.Number, seq))
		putNextWait(tx, r, l.Selector, l.After, rows.Now(tx)-l.pause)
	}
	return err
}

// catchUp is called when a retried run's wait finds no more events from between the run's failure and its retry. The
// wait then becomes an ordinary wait for new events.
func catchUp(tx *core.Tx, number, seq uint64) error {
	l, err := parseLateWait(tx.Get(rows.PairKey(rows.KindLateWait, number, seq)))
	if l.After != 0 {
		tx.Delete(rows.PairKey(rows.KindLateWait, number, seq))
		tx.Delete(rows.PairKey(rows.KindNextWait, number, l.Selector))
	}
	return err
}

// beginning returns the earliest stamp that a late wait accepts, or 0 if there is no such limit. A late wait also
// accepts events that arrived between the run's failure and its retry.
func (o *Finding) beginning(v *core.View) (int64, error) {
	l, err := parseLateWait(v.Get(rows.Table, rows.PairKey(rows.KindLateWait, o.Number, o.Seq)))
	if l.pause == 0 || err != nil {
		return 0, err
	}
	rec, err := v.Journal().WithPurged().Get(event.Position(l.After))
	if event.CodeOf(err) == event.CodeCompacted {
		return 0, nil
	}
	return rows.Later(rec.Stamp, l.pause), err
}

// ForgetLateEvent clears m.lateEvent, so that the run's next wait does not go back to that event from before the retry.
func (m *Matcher) ForgetLateEvent() { m.lateEvent = 0 }
