package connector

import (
	"context"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

// rateSpan is the shortest time over which the rate is taken. It is at most twice as long.
const rateSpan = 2 * time.Second

// flow is what a copier tells people about its direction, and how they tell it to skip an event.
type flow struct {
	skips chan skip // read only while an event is refused

	mu            sync.Mutex
	begun         bool
	cursor, end   event.Position
	waiting       entry     // position and stamp of the oldest event that is not committed; zero: none
	moved         time.Time // when the cursor moved last, or an event began to wait
	events, bytes uint64
	older, newer  count
	refused       *edriv1.LinkRefusal
	refusedAt     time.Time
}

type count struct {
	at     time.Time
	events uint64
}

// skip asks a copier to pass the refused event at a position.
type skip struct {
	position uint64
	done     chan error
}

func newFlow() *flow { return &flow{skips: make(chan skip)} }

func (f *flow) begin(cursor event.Position) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.begun || cursor != f.cursor {
		f.begun, f.cursor, f.waiting, f.moved = true, cursor, entry{}, time.Now()
	}
}

// reaches notes the source's last position.
func (f *flow) reaches(end event.Position) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.end = end
}

func (f *flow) offered(b *batch) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.end = max(f.end, b.end); b.count > 0 && f.waiting.position == 0 {
		first := b.first()
		f.waiting, f.moved = entry{position: first.position, stamp: first.stamp}, time.Now()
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
	switch {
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

// refusal returns the event that is refused, nil for none, and when that began or ended.
func (f *flow) refusal() (*edriv1.LinkRefusal, time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.refused, f.refusedAt
}

// skip passes the refused event at a position.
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

// stalled returns for how long an event has waited while the cursor stood.
func (f *flow) stalled() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.waiting.position == 0 {
		return 0
	}
	return time.Since(f.moved)
}

// message returns the flow at a time of the cluster. begun is false if no copier has run.
func (f *flow) message(now int64) (m *edriv1.LinkFlow, begun bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	m = &edriv1.LinkFlow{Cursor: uint64(f.cursor), End: uint64(max(f.end, f.cursor)), Events: f.events, Bytes: f.bytes, Refused: f.refused}
	setBehind(m, f.waiting, now)
	if time.Since(f.newer.at) <= 2*rateSpan {
		m.Rate = float64(f.events-f.older.events) / max(time.Since(f.older.at), time.Second).Seconds()
	}
	return m, f.begun
}

// setBehind notes the oldest event that waits; a zero entry says that none does.
func setBehind(m *edriv1.LinkFlow, oldest entry, now int64) {
	if m.Behind, m.Lag = 0, 0; oldest.position != 0 && uint64(oldest.position) <= m.End {
		m.Behind, m.Lag = m.End-uint64(oldest.position)+1, max(now-oldest.stamp, 0)
	}
}
