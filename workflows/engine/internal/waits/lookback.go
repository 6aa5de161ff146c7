package waits

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A run may wait for an event that is already in the journal, by giving a past position (AwaitRunEvent.after). The
// state machine cannot read the journal. So the leader searches for the first matching event, and commits the result (a
// Finding) with the operation "looked".
//
// Until then, a row 'j' holds the range of positions to search. The table shows how each change (left) affects that row
// (right).
//
//	await_event, after A, journal ends at N      'j' A … N
//	a matching event is appended at M            'j' A … M: earlier events are searched first
//	looked: no match up to T                     'j' T … M, or, if T is M, an ordinary wait
//	looked: an event matches                     the run gets the event, and the wait ends
//
// A finding depends only on the journal, so any node may propose it, any number of times. A change of leader loses only
// the search since the last proposal.

// Finding is the result of the leader's search of the journal for an event that a run waits for. Data holds the
// matching event, or Failed holds the wait's error. If both are empty, no event matches up to the position Through.
//
// A Finding with only a Number releases the run's held inputs; see note.Unseen.
type Finding struct {
	Number, Seq  uint64 // the waiting run, and the wait's sequence number
	Through      uint64
	position     uint64 // the position of the matching event
	revision     uint64 // the event's revision; 0 in entries from before feature.AwaitedStamps
	Stamp        int64  // the event's stamp; encoded only together with a revision
	stream       []byte
	Data, Failed []byte // the matching event, or the wait's error, as JSON
	// If group is set, the finding is about all waits of that late group, and has no other field than Through.
	group []byte
}

// Encode returns the body of the operation "looked", by which the leader commits the result of its search.
func (o *Finding) Encode() []byte {
	b := wire.AppendUint(wire.AppendUint(wire.AppendUint(nil, 1, o.Number), 2, o.Seq), 3, o.Through)
	b = wire.AppendBytes(wire.AppendUint(b, 4, o.position), 5, o.stream)
	b = wire.AppendBytes(wire.AppendBytes(b, 6, o.Data), 7, o.Failed)
	if o.revision != 0 {
		b = wire.AppendUint(wire.AppendUint(b, 8, o.revision), 9, uint64(o.Stamp))
	}
	return wire.AppendBytes(b, 10, o.group)
}

func (o *Finding) endsWait() bool { return len(o.Data) > 0 || len(o.Failed) > 0 }

// Appended returns the event that was found, without its bytes.
func (o *Finding) Appended() *core.Appended {
	return &core.Appended{Stream: string(o.stream), Position: event.Position(o.position), Revision: event.Revision(o.revision), Stamp: o.Stamp}
}

// DecodeFinding decodes the body of the operation "looked", by which the leader commits the result of its search for an
// awaited event.
func DecodeFinding(b []byte) (Finding, error) {
	var o Finding
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.Number)
		case 2:
			f.SetUint64(&o.Seq)
		case 3:
			f.SetUint64(&o.Through)
		case 4:
			f.SetUint64(&o.position)
		case 5:
			f.SetBytes(&o.stream)
		case 6:
			f.SetBytes(&o.Data)
		case 7:
			f.SetBytes(&o.Failed)
		case 8:
			f.SetUint64(&o.revision)
		case 9:
			f.SetInt64(&o.Stamp)
		case 10:
			f.SetBytes(&o.group)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// lookBack asks the leader to search the positions (after, through] for an event that matches a wait.
func lookBack(tx *core.Tx, number, seq uint64, after, through event.Position) {
	tx.Put(rows.PairKey(rows.KindLook, number, seq), rows.Pair(uint64(after), uint64(through)))
	tx.Note(note.Look{})
}

// lookFurther extends the range of a pending search to a matching event that was just appended.
func lookFurther(tx *core.Tx, number, seq uint64, through event.Position) error {
	key := rows.PairKey(rows.KindLook, number, seq)
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	after, _, err := ParseLook(row)
	if err == nil {
		tx.Put(key, rows.Pair(after, uint64(through)))
	}
	return err
}

// ParseLook decodes a row 'j', which holds the positions (after, through] that the leader must search.
func ParseLook(row []byte) (after, through uint64, err error) {
	return rows.ParsePair(row, "wait for an event from before")
}

// TakeFinding applies the result of the leader's search for an awaited event, unless the wait has already ended.
func (m *Matcher) TakeFinding(o Finding) ([]byte, error) {
	if len(o.group) > 0 {
		return nil, narrowLate(m.tx, o.group, event.Position(o.Through))
	}
	if o.Seq == 0 && m.tx.Feature() >= feature.IndexedWaits {
		r, err := m.runs.Run(o.Number)
		if r == nil || err != nil {
			return nil, err
		}
		return nil, rows.ReleaseAll(m.tx, r)
	}
	waiter, a, err := readWait(m.tx, o.Number, o.Seq)
	if waiter == nil || err != nil {
		return nil, err
	}
	holdsTimers := m.tx.Feature() >= feature.IndexedWaits
	switch swept := holdsTimers && event.Position(o.position) > a.behind; {
	case !a.Back && !swept:
		return nil, nil
	case !holdsTimers && !o.endsWait():
		return nil, advanceSearch(m.tx, &o, waiter, a)
	}
	r, err := m.runs.Run(o.Number)
	if err != nil {
		return nil, err
	}
	if o.endsWait() {
		return nil, receive(m.tx, r, o.Seq, waiter, o.Appended(), o.Data, o.Failed)
	}
	if err := advanceSearch(m.tx, &o, waiter, a); err != nil {
		return nil, err
	}
	return nil, releaseTimers(m.tx, r)
}

// advanceSearch notes how far a wait's search has come. If it has found nothing in its whole range, the wait becomes an
// ordinary wait for new events.
func advanceSearch(tx *core.Tx, o *Finding, waiter []byte, a Awaited) error {
	key := rows.PairKey(rows.KindLook, o.Number, o.Seq)
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	after, through, err := ParseLook(row)
	switch {
	case err != nil:
		return err
	case o.Through < through:
		tx.Put(key, rows.Pair(max(after, o.Through), through))
		return nil
	}
	tx.Delete(key)
	if err := catchUp(tx, o.Number, o.Seq); err != nil {
		return err
	}
	a.Back, a.behind = false, event.Position(through)
	tx.Put(waiter, a.append(nil))
	return nil
}
