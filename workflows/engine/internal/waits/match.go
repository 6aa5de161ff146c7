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
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

const (
	// MaxMatched is how many waits the events of one Raft entry are compared with, beyond freeWaits for each event and
	// group. The leader compares them with the remaining waits (late.go).
	MaxMatched = 1000
	freeWaits  = 4
	// MaxMatchedBytes limits the total size of the copies of events that these waits get.
	MaxMatchedBytes = 16 << 20
)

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
	prefix := WantedKey(h.Type, "")
	shapes, err := rows.KeysIn(m.tx, prefix, rows.PrefixEnd(prefix), math.MaxInt)
	if err != nil {
		return err
	}
	match := m.match
	if m.tx.Feature() < feature.IndexedWaits {
		match = m.matchByTimers
	}
	for _, key := range shapes {
		for _, group := range groupsOf(m.tx, string(key[len(prefix):]), &e, &h) {
			if err := match(&e, &h, group); err != nil {
				return err
			}
		}
	}
	return nil
}

// match delivers an event to the waits of a group, as far as the Raft entry may still do such work.
func (m *Matcher) match(e *core.Appended, h *event.Header, group []byte) error {
	late, err := parseLate(m.tx.Get(LateKey(group)))
	if err != nil {
		return err
	}
	if late.through != 0 { // earlier events come first
		lateRange{late.after, e.Position}.put(m.tx, group)
		return nil
	}
	spent := m.tx.ReactionCost()
	keys, err := rows.KeysIn(m.tx, group, rows.PrefixEnd(group), freeWaits+max(MaxMatched-*spent, 0)+1)
	if err != nil {
		return err
	}
	offered := offer{e: e, h: h}
	for i, key := range keys {
		if i >= freeWaits && *spent >= MaxMatched {
			leaveToLeader(m.tx, group, e.Position)
			return nil
		}
		bytes, err := m.offer(&offered, key)
		if err != nil {
			return err
		}
		if i >= freeWaits {
			*spent += 1 + bytes/(MaxMatchedBytes/MaxMatched)
		}
	}
	return nil
}

// offer is an event on its way to the waits of a group.
type offer struct {
	e *core.Appended
	h *event.Header
	// The results of receivedEvent, once a wait has matched.
	data, failed []byte
}

// offer gives an event to the wait with a row key, if it matches. It returns the size of the copy that the run has got.
func (m *Matcher) offer(o *offer, waiter []byte) (bytes int, err error) {
	row, err := m.tx.Get(waiter)
	if err != nil {
		return 0, err
	}
	a, err := ParseAwaited(row)
	if err != nil || o.e.Position <= a.behind {
		return 0, err
	}
	wanted, err := a.conditions()
	if err != nil || !wanted.selects(o.e, o.h, m.tx.Feature() >= feature.PlainNumbers) {
		return 0, err
	}
	number, seq := binary.BigEndian.Uint64(waiter[len(waiter)-16:]), rows.LastNumber(waiter)
	if a.Back {
		return 0, lookFurther(m.tx, number, seq, o.e.Position)
	}
	if o.data == nil && o.failed == nil {
		if o.data, o.failed, err = receivedEvent(o.e, o.h); err != nil {
			return 0, err
		}
	}
	r, err := m.runs.Run(number)
	if err != nil {
		return 0, err
	}
	if r == nil || r.Status != rows.StatusRunning {
		return 0, fmt.Errorf("%w: run %d, which has ended, waits for an event", rows.ErrCorrupt, number)
	}
	return len(o.data) + len(o.failed), receive(m.tx, r, seq, waiter, o.e, o.data, o.failed)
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
	received := ReceivedEntry(seq, e, data, failed)
	if !r.Marked(rows.MarkHolding) {
		rows.Deliver(tx, r, run.KindEvent, received)
		return nil
	}
	rows.HoldEvent(tx, r, e.Position, received)
	return releaseTimers(tx, r)
}

// ReceivedEntry returns the JSON of a run.EventReceived. If e has no revision, the JSON has neither a revision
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

// tooLargeEvent returns the JSON error for an awaited event that is too large for a history.
func tooLargeEvent(e *core.Appended, h *event.Header, size int) []byte {
	var details, failure jsonwrite.Object
	details.Number("position", uint64(e.Position)).Text("stream", []byte(e.Stream)).Text("type", []byte(h.Type))
	details.Number("size", uint64(size)).Number("max", history.MaxEventJSON)
	failure.Text("type", []byte(run.ErrorTooLarge))
	failure.Text("message", fmt.Appendf(nil, "the event of type %s at position %d, stream %s, has %d bytes in JSON; a history can take %d", h.Type, e.Position, e.Stream, size, history.MaxEventJSON))
	return failure.JSON("details", details.Done()).JSON("final", []byte("true")).Done()
}
