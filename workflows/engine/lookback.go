package engine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// A run may wait for an event from an earlier position on (AwaitRunEvent.after). Apply does
// not read the journal. So the leader looks there for the first event that is meant, and
// proposes its finding. Until then the wait has a row 'j': the positions behind which and up to
// which the leader looks.
//
//	await_event, after A, journal ends at N      'j' A … N
//	an event that is meant is appended, at M     'j' A … M: it has to wait for its turn
//	looked: there is none up to T                'j' T … M, or, where T is M, a wait as any other
//	looked: there is one                         entry of the inbox, the wait is over
//
// A finding is a fact of the journal. It holds whoever proposes it, and however often. So a lost
// leader costs only its search since the last proposal.

// looked is the leader's finding for a wait: the data of an event, why the wait fails, both as
// an entry has them, or that there is nothing up to a position.
type looked struct {
	number, seq  uint64 // of the wait
	through      uint64
	position     uint64 // of the event
	revision     uint64 // of the event; 0 below feature.AwaitedStamps
	stamp        int64  // of the event; it is proposed only with a revision
	stream       []byte
	data, failed []byte // JSON
}

func (o *looked) encode() []byte {
	b := wire.AppendUint(wire.AppendUint(wire.AppendUint(nil, 1, o.number), 2, o.seq), 3, o.through)
	b = wire.AppendBytes(wire.AppendUint(b, 4, o.position), 5, o.stream)
	b = wire.AppendBytes(wire.AppendBytes(b, 6, o.data), 7, o.failed)
	if o.revision != 0 {
		b = wire.AppendUint(wire.AppendUint(b, 8, o.revision), 9, uint64(o.stamp))
	}
	return b
}

func levelOfLooked(o looked) uint32 {
	if o.revision != 0 {
		return feature.AwaitedStamps
	}
	return feature.AwaitAfter
}

// appended returns the event that was found, without its bytes.
func (o *looked) appended() *core.Appended {
	return &core.Appended{Stream: string(o.stream), Position: event.Position(o.position), Revision: event.Revision(o.revision), Stamp: o.stamp}
}

func decodeLooked(b []byte) (looked, error) {
	var o looked
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.number)
		case 2:
			f.SetUint64(&o.seq)
		case 3:
			f.SetUint64(&o.through)
		case 4:
			f.SetUint64(&o.position)
		case 5:
			f.SetBytes(&o.stream)
		case 6:
			f.SetBytes(&o.data)
		case 7:
			f.SetBytes(&o.failed)
		case 8:
			f.SetUint64(&o.revision)
		case 9:
			f.SetInt64(&o.stamp)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// lookBack has the leader look for events that a wait of a run is for, those behind a position.
func lookBack(tx *core.Tx, r *run, seq uint64, after, through event.Position) {
	tx.Put(pairKey(kindLook, r.number, seq), pair(uint64(after), uint64(through)))
	tx.Note(noteLook{})
}

// lookFurther is called when an event is appended that such a wait is for.
func lookFurther(tx *core.Tx, number, seq uint64, through event.Position) error {
	key := pairKey(kindLook, number, seq)
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	after, _, err := parseLook(row)
	if err == nil {
		tx.Put(key, pair(after, uint64(through)))
	}
	return err
}

func parseLook(row []byte) (after, through uint64, err error) {
	return parsePair(row, "wait for an event from before")
}

// takeFinding takes the leader's finding, unless the wait is over.
func (m *eventMatcher) takeFinding(o looked) ([]byte, error) {
	key := pairKey(kindLook, o.number, o.seq)
	row, err := m.tx.Get(key)
	if row == nil || err != nil {
		return nil, err
	}
	after, through, err := parseLook(row)
	if err != nil {
		return nil, err
	}
	waiter, err := m.tx.Get(pairKey(kindAwait, o.number, o.seq))
	if err != nil {
		return nil, err
	}
	waiter = clone(waiter)
	switch {
	case len(o.data) > 0 || len(o.failed) > 0:
		r, err := m.runs.Run(o.number)
		if err != nil {
			return nil, err
		}
		return nil, receive(m.tx, r, o.seq, waiter, o.appended(), o.data, o.failed)
	case o.through < through:
		m.tx.Put(key, pair(max(after, o.through), through))
		return nil, nil
	}
	m.tx.Delete(key)
	if err := catchUp(m.tx, o.number, o.seq); err != nil {
		return nil, err
	}
	if row, err = m.tx.Get(waiter); err != nil {
		return nil, err
	}
	a, err := parseAwaited(clone(row))
	if err != nil {
		return nil, err
	}
	a.back, a.behind = false, event.Position(through)
	m.tx.Put(waiter, a.append(nil))
	return nil, nil
}
