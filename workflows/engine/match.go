package engine

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// maxMatched is how many runs one event reaches in its own transaction. The others are
// reached by a timer that is due at once.
const maxMatched = 1000

// maxMatchedBytes likewise limits the bytes that it puts into their inboxes.
const maxMatchedBytes = 16 << 20

// waitingRuns gives the waits access to the runs of the current operation.
type waitingRuns interface {
	// Run returns a run, or nil if there is none with the number.
	Run(number uint64) (*run, error)
}

// eventMatcher gives events to the runs that wait for them, during one operation.
type eventMatcher struct {
	tx     *core.Tx
	timers *runTimers
	runs   waitingRuns
	// lateEvent is the position of the last late event that the advance has consumed; see retry_waits.go.
	lateEvent uint64
}

// newEventMatcher begins an operation.
func newEventMatcher(tx *core.Tx, timers *runTimers, runs waitingRuns) eventMatcher {
	return eventMatcher{tx: tx, timers: timers, runs: runs}
}

// reacts reports whether a run waits for an event.
func reacts(tx *core.Tx) (bool, error) {
	row, err := tx.Get([]byte{kindWants})
	return row != nil, err
}

// appended: the runs that wait for an event have it, in the
// commit that appended it.
func (m *applier) appended(tx *core.Tx, e core.Appended) error {
	h, err := event.ScanHeader(e.Event)
	if err != nil {
		return fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
	}
	if tx.Feature() < feature.AwaitedStamps {
		e.Revision = 0
	}
	return m.within(tx, func(x *execution) error { return x.waits.appended(e, h) })
}

func (m *eventMatcher) appended(e core.Appended, h event.Header) error {
	prefix := appendValue([]byte{kindWanted}, string(h.Type))
	names, err := keysIn(m.tx, prefix, prefixEnd(prefix), math.MaxInt)
	if err != nil {
		return err
	}
	for _, key := range names {
		name := string(key[len(prefix):])
		want, plain, ok := "", "", true
		if name != "" {
			want, plain, ok = valueOf(&e, &h, name, m.tx.Feature())
		}
		if !ok {
			continue
		}
		err := m.match(&e, &h, waiterPrefix(h.Type, name, want))
		if err == nil && plain != want {
			err = m.match(&e, &h, waiterPrefix(h.Type, name, plain))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// match gives an event to the runs whose waits begin with a prefix, behind those events
// that have not reached all of them yet.
func (m *eventMatcher) match(e *core.Appended, h *event.Header, prefix []byte) error {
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

// readLate returns the positions of the events that have not reached all waits of a prefix.
func readLate(tx *core.Tx, prefix []byte) ([]uint64, error) {
	row, err := tx.Get(lateKey(prefix))
	if row == nil || err != nil {
		return nil, err
	}
	if len(row) == 0 || len(row)%8 != 0 {
		return nil, fmt.Errorf("%w: late events of %d bytes", errRow, len(row))
	}
	var list []uint64
	for ; len(row) > 0; row = row[8:] {
		list = append(list, binary.BigEndian.Uint64(row))
	}
	return list, nil
}

func putLate(tx *core.Tx, prefix []byte, list []uint64) {
	if len(list) == 0 {
		tx.Delete(lateKey(prefix))
		return
	}
	var row []byte
	for _, position := range list {
		row = binary.BigEndian.AppendUint64(row, position)
	}
	tx.Put(lateKey(prefix), row)
}

// lateKey is the row of late events for the waits of a prefix, which is of 'w'.
func lateKey(prefix []byte) []byte { return nameKey(kindLate, prefix[1:]) }

// matchLater sets a timer by which an event reaches waits behind a key, that is due at once.
func (m *eventMatcher) matchLater(e *core.Appended, prefix, after []byte) {
	// The event's bytes go along: apply does not read the journal.
	payload := wire.AppendText([]byte{timerMatch}, prefix)
	payload = wire.AppendText(payload, after)
	payload = wire.AppendText(payload, e.Stream)
	payload = binary.AppendUvarint(payload, uint64(e.Position))
	if e.Revision != 0 {
		payload[0] = timerStamped
		payload = binary.AppendUvarint(binary.AppendUvarint(payload, uint64(e.Revision)), uint64(e.Stamp))
	}
	m.timers.setPayload(entryTime(m.tx), append(payload, e.Event...))
}

// matchFrom gives an event to the runs whose waits begin with a prefix, those after a key
// alone where one is given, and reports whether there are more, for which it has set a timer.
func (m *eventMatcher) matchFrom(e *core.Appended, h *event.Header, prefix, after []byte) (more bool, err error) {
	lo := prefix
	if len(after) > 0 {
		lo = append(clone(after), 0)
	}
	keys, err := keysIn(m.tx, lo, prefixEnd(prefix), maxMatched)
	if err != nil {
		return false, err
	}
	var data, failed []byte
	spent := 0
	for i, key := range keys {
		if spent > maxMatchedBytes {
			keys = keys[:i]
			break
		}
		row, err := m.tx.Get(key)
		if err != nil {
			return false, err
		}
		a, err := parseAwaited(row)
		if err != nil {
			return false, err
		}
		if ok, err := a.wants(e, h, m.tx.Feature()); err != nil {
			return false, err
		} else if !ok {
			continue
		}
		number, seq := binary.BigEndian.Uint64(key[len(key)-16:]), second(key)
		if a.back {
			if err := lookFurther(m.tx, number, seq, e.Position); err != nil {
				return false, err
			}
			continue
		}
		if data == nil && failed == nil {
			if data, failed, err = receivedEvent(e, h); err != nil {
				return false, err
			}
		}
		r, err := m.runs.Run(number)
		if err != nil {
			return false, err
		}
		if r == nil || r.status != statusRunning {
			return false, fmt.Errorf("%w: run %d, which has ended, waits for an event", errRow, number)
		}
		if err := receive(m.tx, r, seq, key, e, data, failed); err != nil {
			return false, err
		}
		spent += len(data) + len(failed)
	}
	if spent <= maxMatchedBytes && len(keys) < maxMatched {
		return false, nil
	}
	m.matchLater(e, prefix, keys[len(keys)-1])
	return true, nil
}

// receivedEvent returns an event as an entry has it, or why it cannot, both JSON.
func receivedEvent(e *core.Appended, h *event.Header) (data, failed []byte, err error) {
	if data, err = eventJSON(e.Event); err != nil {
		return nil, nil, err
	}
	if size := len(data); size > maxEventJSON {
		return nil, tooLargeEvent(e, h, size), nil
	}
	return data, nil, nil
}

// receive ends a wait of a run by an event.
func receive(tx *core.Tx, r *run, seq uint64, waiter []byte, e *core.Appended, data, failed []byte) error {
	r.open--
	if err := noteRead(tx, r, seq, waiter, e.Position); err != nil {
		return err
	}
	if err := removeAwait(tx, r.number, seq, waiter); err != nil {
		return err
	}
	deliver(tx, r, workflows.KindEvent, receivedEntry(seq, e, data, failed))
	return nil
}

// receivedEntry returns the JSON of a workflows.EventReceived. An event without a revision has no stamp there either.
func receivedEntry(seq uint64, e *core.Appended, data, failed []byte) []byte {
	var received jsonwrite.Object
	received.Number("seq", seq).Number("position", uint64(e.Position)).Text("stream", []byte(e.Stream)).JSON("event", data).JSON("error", failed)
	if e.Revision != 0 {
		stamp := time.Unix(0, e.Stamp).UTC().AppendFormat(nil, time.RFC3339Nano)
		received.Number("revision", uint64(e.Revision)).Text("stamp", stamp)
	}
	return received.Done()
}

// matchOn goes on where matchFrom left.
func (m *eventMatcher) matchOn(kind byte, payload []byte) error {
	b := wire.ReadRow(clone(payload))
	prefix, after := b.Text(), b.Text()
	e := core.Appended{Stream: string(b.Text()), Position: event.Position(b.Uvarint())}
	if kind == timerStamped {
		e.Revision, e.Stamp = event.Revision(b.Uvarint()), int64(b.Uvarint())
	}
	e.Event = b.Rest()
	if err := b.Done(errRow, "timer of a wait for an event"); err != nil {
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
		return fmt.Errorf("%w: the event at %d is not late", errRow, e.Position)
	}
	if late[0] != uint64(e.Position) { // it is not its turn
		m.matchLater(&e, prefix, after)
		return nil
	}
	more, err := m.matchFrom(&e, &h, prefix, after)
	if err == nil && !more {
		putLate(m.tx, prefix, late[1:])
	}
	return err
}
