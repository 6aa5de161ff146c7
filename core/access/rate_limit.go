package access

import (
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Limit is how much all callers with a role together may ask of a node in a second; 0: no limit.
type Limit struct {
	Requests uint64
	Bytes    uint64 // of requests and answers
}

// maxRate bounds the numbers of a limit; none is higher in effect.
const maxRate = 1 << 50

func (l Limit) check() error {
	if l.Requests > maxRate || l.Bytes > maxRate {
		return event.Errorf(event.CodeInvalid, "a limit of more than %d a second", uint64(maxRate))
	}
	return nil
}

// limitField stands behind the grants of a role. It has 1 requests and 2 bytes.
const limitField = 4

func appendLimit(b []byte, l Limit) []byte {
	if l == (Limit{}) {
		return b
	}
	return wire.AppendMessage(b, limitField, wire.AppendUint(wire.AppendUint(nil, 1, l.Requests), 2, l.Bytes))
}

// decodeLimit reads the limit among the fields that encodeGrants and appendLimit write.
func decodeLimit(b []byte) (l Limit, err error) {
	f := wire.Walk(b)
	for f.Next() {
		if f.Number != limitField || !f.WantBytes() {
			continue
		}
		numbers := wire.Walk(f.Bytes)
		for numbers.Next() {
			switch numbers.Number {
			case 1:
				numbers.SetUint64(&l.Requests)
			case 2:
				numbers.SetUint64(&l.Bytes)
			default:
				numbers.Unknown()
			}
		}
		f.Fail(numbers.Err())
	}
	return l, f.Err()
}

// Meter holds the callers with a role to its limit at this node. A request is taken whole, however
// large: then others wait until its time has passed.
type Meter struct {
	Role string

	mu       sync.Mutex
	requests rate
	bytes    rate
}

func newMeter(role string, l Limit) *Meter {
	return &Meter{Role: role, requests: newRate(l.Requests), bytes: newRate(l.Bytes)}
}

// Take counts a request, unless the limit is reached: then it returns how long that lasts.
func (m *Meter) Take(now time.Time) (wait time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if wait = m.waitLocked(now); wait <= 0 {
		m.requests.count(1, now)
	}
	return wait
}

// Wait returns for how long the limit is reached, 0 if it is not.
func (m *Meter) Wait(now time.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.waitLocked(now)
}

func (m *Meter) waitLocked(now time.Time) time.Duration {
	return max(0, m.requests.free.Sub(now), m.bytes.free.Sub(now))
}

// Count counts requests and bytes that were taken already.
func (m *Meter) Count(requests, bytes int, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests.count(requests, now)
	m.bytes.count(bytes, now)
}

// rate is how much there may be in a second.
type rate struct {
	each float64   // nanoseconds that one takes; 0: no limit
	free time.Time // when all that was counted has had its time
}

func newRate(perSecond uint64) rate {
	if perSecond == 0 {
		return rate{}
	}
	return rate{each: float64(time.Second) / float64(perSecond)}
}

// count adds to the time that is taken. What was left over in the last second may still be used.
func (r *rate) count(n int, now time.Time) {
	if r.each == 0 || n <= 0 {
		return
	}
	if unused := now.Add(-time.Second); r.free.Before(unused) {
		r.free = unused
	}
	r.free = r.free.Add(time.Duration(r.each * float64(n)))
}
