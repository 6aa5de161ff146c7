package waits

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// Below feature.IndexedWaits, a wait is indexed by the field of its match that sorts first: the field's name stands in
// the place of the shape, and its value in the place of the digest. Such a wait keeps that index while it is open.
//
// At these levels, timers deliver the late events of a group. The row 'l' lists their positions, and each has a timer.

// groupsOfField is groupsOf for the waits that are indexed by one field.
func groupsOfField(tx *core.Tx, name string, e *core.Appended, h *event.Header) [][]byte {
	want, plain, ok := valueOf(e, h, name, tx.Feature() >= feature.PlainNumbers)
	switch {
	case !ok:
		return nil
	case plain == want:
		return [][]byte{WaiterPrefix(h.Type, name, want)}
	}
	return [][]byte{WaiterPrefix(h.Type, name, want), WaiterPrefix(h.Type, name, plain)}
}

// matchByTimers delivers an event to the waits under a key prefix. If earlier events have not reached all these waits yet, the
// event is queued behind them.
func (m *Matcher) matchByTimers(e *core.Appended, h *event.Header, prefix []byte) error {
	late, err := readLate(m.tx, prefix)
	if err != nil {
		return err
	}
	if len(late) > 0 {
		m.matchLater(e, prefix, nil)
		putLate(m.tx, prefix, append(late, uint64(e.Position)))
		return nil
	}
	more, err := m.matchFrom(e, h, prefix, nil)
	if more {
		putLate(m.tx, prefix, []uint64{uint64(e.Position)})
	}
	return err
}

// readLate returns the positions of the events that timers must still deliver to the waiting runs under a key prefix.
func readLate(tx *core.Tx, prefix []byte) ([]uint64, error) {
	row, err := tx.Get(LateKey(prefix))
	if row == nil || err != nil {
		return nil, err
	}
	if len(row) == 0 || len(row)%8 != 0 {
		return nil, fmt.Errorf("%w: late events of %d bytes", rows.ErrCorrupt, len(row))
	}
	var list []uint64
	for ; len(row) > 0; row = row[8:] {
		list = append(list, binary.BigEndian.Uint64(row))
	}
	return list, nil
}

func putLate(tx *core.Tx, prefix []byte, list []uint64) {
	if len(list) == 0 {
		tx.Delete(LateKey(prefix))
		return
	}
	var row []byte
	for _, position := range list {
		row = binary.BigEndian.AppendUint64(row, position)
	}
	tx.Put(LateKey(prefix), row)
}

// matchLater sets a timer, due at once, that delivers an event to the waiting runs under a key prefix. Delivery resumes
// after the given row key, or starts at the first wait if that key is nil.
func (m *Matcher) matchLater(e *core.Appended, prefix, after []byte) {
	// The payload includes the whole event, because the state machine cannot read the journal.
	payload := wire.AppendText([]byte{runtimers.Match}, prefix)
	payload = wire.AppendText(payload, after)
	payload = wire.AppendText(payload, e.Stream)
	payload = binary.AppendUvarint(payload, uint64(e.Position))
	if e.Revision != 0 {
		payload[0] = runtimers.Stamped
		payload = binary.AppendUvarint(binary.AppendUvarint(payload, uint64(e.Revision)), uint64(e.Stamp))
	}
	m.timers.SetPayload(rows.Now(m.tx), append(payload, e.Event...))
}

// matchFrom delivers an event to one batch of the waiting runs under a key prefix. It resumes after the given row key,
// or starts at the first wait if that key is nil. If more waits may remain, it sets a timer for them and returns true.
func (m *Matcher) matchFrom(e *core.Appended, h *event.Header, prefix, after []byte) (more bool, err error) {
	lo := prefix
	if len(after) > 0 {
		lo = append(rows.Clone(after), 0)
	}
	keys, err := rows.KeysIn(m.tx, lo, rows.PrefixEnd(prefix), MaxMatched)
	if err != nil {
		return false, err
	}
	offered := offer{e: e, h: h}
	spent := 0
	for i, key := range keys {
		if spent > MaxMatchedBytes {
			keys = keys[:i]
			break
		}
		bytes, err := m.offer(&offered, key)
		if err != nil {
			return false, err
		}
		spent += bytes
	}
	if spent <= MaxMatchedBytes && len(keys) < MaxMatched {
		return false, nil
	}
	m.matchLater(e, prefix, keys[len(keys)-1])
	return true, nil
}

// MatchOn handles a timer from matchLater, and delivers its event to the next batch of waits.
func (m *Matcher) MatchOn(kind byte, payload []byte) error {
	if m.tx.Feature() >= feature.IndexedWaits { // the leader takes over, with the same row
		m.tx.Note(note.Look{})
		return nil
	}
	b := wire.ReadRow(rows.Clone(payload))
	prefix, after := b.Text(), b.Text()
	e := core.Appended{Stream: string(b.Text()), Position: event.Position(b.Uvarint())}
	if kind == runtimers.Stamped {
		e.Revision, e.Stamp = event.Revision(b.Uvarint()), int64(b.Uvarint())
	}
	e.Event = b.Rest()
	if err := b.Done(rows.ErrCorrupt, "timer of a wait for an event"); err != nil {
		return err
	}
	h, err := event.ScanHeader(e.Event)
	if err != nil {
		return fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
	}
	late, err := readLate(m.tx, prefix)
	if err != nil {
		return err
	}
	if len(late) == 0 {
		return fmt.Errorf("%w: the event at %d is not late", rows.ErrCorrupt, e.Position)
	}
	if late[0] != uint64(e.Position) { // An earlier event must be delivered first.
		m.matchLater(&e, prefix, after)
		return nil
	}
	more, err := m.matchFrom(&e, &h, prefix, after)
	if err == nil && !more {
		putLate(m.tx, prefix, late[1:])
	}
	return err
}
