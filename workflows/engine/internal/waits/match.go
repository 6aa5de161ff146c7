package waits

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
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// MaxMatched is how many waits an event is delivered to in one transaction. A timer that is due at once delivers it to
// the remaining waits.
const MaxMatched = 1000

// MaxMatchedBytes limits the total size of the copies of an event that waiting runs get in one transaction.
const MaxMatchedBytes = 16 << 20

// Runs gives the Matcher access to the runs of the current operation.
type Runs interface {
	// Run returns a run, or nil if there is none with the number.
	Run(number uint64) (*rows.Run, error)
}

// Matcher gives events to the runs that wait for them, during one operation.
type Matcher struct {
	tx     *core.Tx
	timers *runtimers.Timers
	runs   Runs
	// lateEvent is the position of the last late event that the run has consumed in this operation. A late event has
	// arrived between a run's failure and its retry; see retry.go.
	lateEvent uint64
}

// NewMatcher returns the Matcher for one operation.
func NewMatcher(tx *core.Tx, timers *runtimers.Timers, runs Runs) Matcher {
	return Matcher{tx: tx, timers: timers, runs: runs}
}

// Reacts reports whether any run waits for an event.
func Reacts(tx *core.Tx) (bool, error) {
	row, err := tx.Get([]byte{rows.KindWants})
	return row != nil, err
}

// Appended delivers a newly appended event to the runs that wait for it.
func (m *Matcher) Appended(e core.Appended, h event.Header) error {
	prefix := attr.AppendOrdered([]byte{rows.KindWanted}, string(h.Type))
	names, err := rows.KeysIn(m.tx, prefix, rows.PrefixEnd(prefix), math.MaxInt)
	if err != nil {
		return err
	}
	for _, key := range names {
		name := string(key[len(prefix):])
		want, plain, ok := "", "", true
		if name != "" {
			want, plain, ok = valueOf(&e, &h, name, m.tx.Feature() >= feature.PlainNumbers)
		}
		if !ok {
			continue
		}
		err := m.match(&e, &h, WaiterPrefix(h.Type, name, want))
		if err == nil && plain != want {
			err = m.match(&e, &h, WaiterPrefix(h.Type, name, plain))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// match delivers an event to the waits under a key prefix. If earlier events have not reached all these waits yet, the
// event is queued behind them.
func (m *Matcher) match(e *core.Appended, h *event.Header, prefix []byte) error {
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

// LateKey returns the key of the row that lists the events still to be delivered to the waits under a WaiterPrefix.
func LateKey(prefix []byte) []byte { return rows.NameKey(rows.KindLate, prefix[1:]) }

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
	var data, failed []byte
	spent := 0
	for i, key := range keys {
		if spent > MaxMatchedBytes {
			keys = keys[:i]
			break
		}
		row, err := m.tx.Get(key)
		if err != nil {
			return false, err
		}
		a, err := ParseAwaited(row)
		if err != nil {
			return false, err
		}
		if ok, err := a.wants(e, h, m.tx.Feature() >= feature.PlainNumbers); err != nil {
			return false, err
		} else if !ok {
			continue
		}
		number, seq := binary.BigEndian.Uint64(key[len(key)-16:]), rows.LastNumber(key)
		if a.Back {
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
		if r == nil || r.Status != rows.StatusRunning {
			return false, fmt.Errorf("%w: run %d, which has ended, waits for an event", rows.ErrCorrupt, number)
		}
		if err := receive(m.tx, r, seq, key, e, data, failed); err != nil {
			return false, err
		}
		spent += len(data) + len(failed)
	}
	if spent <= MaxMatchedBytes && len(keys) < MaxMatched {
		return false, nil
	}
	m.matchLater(e, prefix, keys[len(keys)-1])
	return true, nil
}

// receivedEvent returns an event as the JSON that a waiting run receives. If the event is too large, the second result
// holds a JSON error instead.
func receivedEvent(e *core.Appended, h *event.Header) (data, failed []byte, err error) {
	if data, err = history.EventJSON(e.Event); err != nil {
		return nil, nil, err
	}
	if size := len(data); size > history.MaxEventJSON {
		return nil, tooLargeEvent(e, h, size), nil
	}
	return data, nil, nil
}

// receive adds an awaited event to a run's pending inputs, and removes the run's wait.
func receive(tx *core.Tx, r *rows.Run, seq uint64, waiter []byte, e *core.Appended, data, failed []byte) error {
	r.Open--
	if err := noteRead(tx, r, seq, waiter, e.Position); err != nil {
		return err
	}
	if err := removeAwait(tx, r.Number, seq, waiter); err != nil {
		return err
	}
	rows.Deliver(tx, r, workflows.KindEvent, ReceivedEntry(seq, e, data, failed))
	return nil
}

// ReceivedEntry returns the JSON of a workflows.EventReceived. If e has no revision, the JSON has neither a revision
// nor a stamp.
func ReceivedEntry(seq uint64, e *core.Appended, data, failed []byte) []byte {
	var received jsonwrite.Object
	received.Number("seq", seq).Number("position", uint64(e.Position)).Text("stream", []byte(e.Stream)).JSON("event", data).JSON("error", failed)
	if e.Revision != 0 {
		stamp := time.Unix(0, e.Stamp).UTC().AppendFormat(nil, time.RFC3339Nano)
		received.Number("revision", uint64(e.Revision)).Text("stamp", stamp)
	}
	return received.Done()
}

// MatchOn handles a timer from matchLater, and delivers its event to the next batch of waits.
func (m *Matcher) MatchOn(kind byte, payload []byte) error {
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

// tooLargeEvent returns the JSON error for an awaited event that is too large for a history.
func tooLargeEvent(e *core.Appended, h *event.Header, size int) []byte {
	var details, failure jsonwrite.Object
	details.Number("position", uint64(e.Position)).Text("stream", []byte(e.Stream)).Text("type", []byte(h.Type))
	details.Number("size", uint64(size)).Number("max", history.MaxEventJSON)
	failure.Text("type", []byte(workflows.ErrorTooLarge))
	failure.Text("message", fmt.Appendf(nil, "the event of type %s at position %d, stream %s, has %d bytes in JSON; a history can take %d", h.Type, e.Position, e.Stream, size, history.MaxEventJSON))
	return failure.JSON("details", details.Done()).JSON("final", []byte("true")).Done()
}
