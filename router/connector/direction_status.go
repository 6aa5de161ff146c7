package connector

import (
	"context"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

const (
	// The event rate is measured over a window of between rateSpan and twice rateSpan.
	rateSpan = 2 * time.Second
	// Even without events to copy, a link updates its position at the interval moveEvery. So if the position lags for
	// longer than overdueAfter, events must be waiting.
	overdueAfter = moveEvery + 3*time.Second
	// byteTime is the extra time per byte that a batch gets before it counts as stalled. It corresponds to 24 kbit/s.
	byteTime = time.Second / 3000
)

// flow holds the status of one direction of a link. It also passes an operator's skip requests to the copier.
type flow struct {
	skips chan skip // an operator's requests to skip an event; read only while an event is refused

	mu          sync.Mutex
	begun       bool
	cursor, end event.Position
	waiting     entry     // position and stamp of the oldest event that is not committed; zero: none
	moved       time.Time // when the link last made progress, or an event began to wait
	offers      []offer   // the batches with events that wait for their results, oldest first
	// The other cluster regularly reports the last position of its journal. This field holds one such position that the
	// link had not copied yet, with the time of the report. It serves to estimate the lag.
	unreached entry
	// These count the received bytes of the incoming batch: in the current attempt, and in the attempt that got
	// furthest.
	arriving, furthest int
	events, bytes      uint64
	older, newer       count
	refused            *edriv1.LinkRefusal
	refusedAt          time.Time
}

type offer struct {
	first entry // the position and stamp of the batch's first event
	bytes int   // the bytes that must still be sent over the network
}

type count struct {
	at     time.Time
	events uint64
}

// skip is an operator's request to skip an event that the destination cluster refuses.
type skip struct {
	position uint64
	done     chan error
}

func newFlow() *flow { return &flow{skips: make(chan skip)} }

func (f *flow) begin(cursor event.Position) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.offers, f.arriving = nil, 0
	if !f.begun || cursor != f.cursor {
		f.begun, f.cursor, f.waiting, f.moved = true, cursor, entry{}, time.Now()
	}
}

// reaches records the last position of the other cluster's journal, and this cluster's time when it learned of it.
func (f *flow) reaches(end event.Position, now int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.end = end
	if f.unreached.position <= f.cursor || f.unreached.position > end {
		f.unreached = entry{position: end, stamp: now}
	}
}

// arrives counts received bytes of an incoming batch.
func (f *flow) arrives(bytes int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.arriving += bytes
	f.furthest = max(f.furthest, f.arriving)
}

// arrived records that the incoming batch is complete.
func (f *flow) arrived() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.arriving, f.furthest = 0, 0
}

func (f *flow) offered(b *batch) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.end = max(f.end, b.end)
	for len(f.offers) > 0 && f.offers[len(f.offers)-1].first.position > b.from {
		// This batch replaces an earlier batch that was refused.
		f.offers = f.offers[:len(f.offers)-1]
	}
	if b.count == 0 {
		return
	}
	first := b.first()
	o := offer{first: entry{position: first.position, stamp: first.stamp}}
	if b.sent == 0 {
		o.bytes = len(b.rows)
	}
	f.offers = append(f.offers, o)
	if f.waiting.position == 0 {
		f.waiting, f.moved = o.first, time.Now()
	}
}

func (f *flow) committed(b *batch) {
	now := time.Now()
	f.mu.Lock()
	defer f.mu.Unlock()
	if age := now.Sub(f.newer.at); age > 2*rateSpan {
		f.older, f.newer = count{now, f.events}, count{now, f.events}
	} else if age > rateSpan {
		f.older, f.newer = f.newer, count{now, f.events}
	}
	f.cursor, f.moved = b.to, now
	f.events += uint64(b.count)
	f.bytes += uint64(b.sent)
	for len(f.offers) > 0 && f.offers[0].first.position <= b.to {
		f.offers = f.offers[1:]
	}
	switch {
	case len(f.offers) > 0:
		f.waiting = f.offers[0].first
	case b.catchesUp():
		f.waiting = entry{position: b.to + 1, stamp: b.first().stamp}
	case f.waiting.position <= b.to:
		f.waiting = entry{}
	}
}

func (f *flow) refuse(r *edriv1.LinkRefusal) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r.GetPosition() != f.refused.GetPosition() {
		f.refusedAt = time.Now()
	}
	f.refused = r
}

// refusal returns the event that the destination cluster currently refuses, or nil. It also returns when the refusal
// began or ended.
func (f *flow) refusal() (*edriv1.LinkRefusal, time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.refused, f.refusedAt
}

// skip asks the copying goroutine to skip the event at a position, which the destination refuses. It waits for the
// result.
func (f *flow) skip(ctx context.Context, position uint64) error {
	s := skip{position, make(chan error, 1)}
	select {
	case f.skips <- s:
	case <-time.After(settleWithin):
		return errNotRefused(position)
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-s.done:
		if err != nil && !isRefusal(err) {
			return event.Errorf(event.CodeOutcomeUnknown, "the event may have been skipped: %v", err)
		}
		return err
	case <-ctx.Done():
		return event.Errorf(event.CodeOutcomeUnknown, "the event may have been skipped")
	}
}

// oldestLocked returns the oldest event that waits to be copied, and how long it has waited while the link made no
// progress. Until an incoming batch is complete, the event is an estimate and the duration is a lower bound.
func (f *flow) oldestLocked(now int64) (entry, time.Duration) {
	stood, known := time.Since(f.moved), time.Duration(now-f.unreached.stamp)
	switch {
	case f.waiting.position != 0:
		return f.waiting, stood
	case f.begun && f.unreached.position > f.cursor && (f.arriving >= minBatchBytes || min(stood, known) >= overdueAfter):
		return entry{position: f.cursor + 1, stamp: f.unreached.stamp}, min(stood, known)
	}
	return entry{}, 0
}

// stalled returns how long an event has waited while the link made no progress, or 0 if that is too short for an alarm.
// A large batch gets more time. Restarting the transfer of a batch adds no time.
func (f *flow) stalled(now int64) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	bytes := f.furthest
	if len(f.offers) > 0 {
		bytes = f.offers[0].bytes
	}
	if _, stood := f.oldestLocked(now); stood > alarmStalled+time.Duration(bytes)*byteTime {
		return stood
	}
	return 0
}

// message returns the status of this direction of the link at the given cluster time. The second result is false if
// copying has never started.
func (f *flow) message(now int64) (m *edriv1.LinkFlow, begun bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	m = &edriv1.LinkFlow{Cursor: uint64(f.cursor), End: uint64(max(f.end, f.cursor)), Events: f.events, Bytes: f.bytes, Refused: f.refused}
	oldest, _ := f.oldestLocked(now)
	setBehind(m, oldest, now)
	if time.Since(f.newer.at) <= 2*rateSpan {
		m.Rate = float64(f.events-f.older.events) / max(time.Since(f.older.at), time.Second).Seconds()
	}
	return m, f.begun
}

// setBehind sets m.Behind and m.Lag from the oldest waiting event. A zero entry means that no event waits.
func setBehind(m *edriv1.LinkFlow, oldest entry, now int64) {
	m.Behind, m.Lag = 0, 0
	if oldest.position != 0 && uint64(oldest.position) <= m.End {
		m.Behind, m.Lag = m.End-uint64(oldest.position)+1, max(now-oldest.stamp, 0)
	}
}
