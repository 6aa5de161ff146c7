package queuerows

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A queue with a rate limit starts work at even intervals. Timers fire late, which would lower the rate. So the queue
// may backdate a start by a short time, called the slack.
//
// To stay within the limit in every period, the starts are spread over the period plus the slack. A queue with a
// backlog still reaches at least 32/33 of its rate.

// maxSlack is how late a queue's timer may fire without lowering the queue's rate. It covers the delay of a timer in a
// busy cluster.
const maxSlack = int64(100 * time.Millisecond)

// Rate limits how many runs or steps may start in each period. If Permits is 0, there is no limit.
type Rate struct {
	Permits uint64
	per     int64
}

func (r Rate) slack() int64 { return min(r.per/32, maxSlack) }

// Next returns the earliest time at which the rate allows another run or step to start.
func (r Rate) Next(p Pace) int64 {
	if r.Permits == 0 || p.Last == 0 {
		return 0
	}
	n := int64(r.Permits)
	return rows.Later(int64(p.Last), (r.per+r.slack()+n-1)/n)
}

// Take records in p that a run or step starts now, so that Next delays the following start.
func (r Rate) Take(p *Pace, now int64) {
	switch {
	case r.Permits == 0:
		p.Last = 0
	// The time of the last start is unknown, because its row may have been deleted. So do not backdate this start.
	case p.Last == 0:
		p.Last = uint64(now)
	default:
		p.Last = uint64(max(r.Next(*p), now-r.slack()))
	}
}

// Rate returns the rate limit of the whole queue.
func (q *Queue) Rate() Rate { return Rate{q.Limits[LimitRate], q.Per()} }

// RateOf returns the rate limit of a key. The key's own limit overrides the queue's per-key limit. A key groups the
// work in a queue, for example by customer.
func (q *Queue) RateOf(k *Key) Rate {
	return Rate{cmp.Or(k.Limits[KeyRate], q.Limits[LimitRatePerKey]), q.Per()}
}

// AtOnceOf returns the concurrency limit of a key, or 0 if it has none. A key groups the work in a queue, for example
// by customer.
func (q *Queue) AtOnceOf(k *Key) uint64 {
	return cmp.Or(k.Limits[KeyAtOnce], q.Limits[LimitAtOncePerKey])
}

// IsFull reports whether a concurrency limit is reached. A limit of 0 means no limit.
func IsFull(held, limit uint64) bool { return limit != 0 && held >= limit }

// HasRoom reports whether the queue as a whole lets another run or step start now. It ignores the per-key limits.
func (q *Queue) HasRoom(now int64) bool {
	return !q.Paused && !IsFull(q.Held, q.Limits[LimitAtOnce]) && q.Rate().Next(q.Pace) <= now
}

// HasRoomFor reports whether the per-key limits let another run or step with key k start now.
func (q *Queue) HasRoomFor(k *Key, now int64) bool {
	return !IsFull(k.Held, q.AtOnceOf(k)) && q.RateOf(k).Next(k.Pace) <= now
}

// FirstPriority returns the index in Orders of the most urgent priority that has work ready to start. It returns -1 if
// there is none.
func (q *Queue) FirstPriority() int {
	for i := range q.Orders {
		if q.Orders[i].Turns > 0 {
			return i
		}
	}
	return -1
}

// Fired clears Timer if that timer was due by now.
func (p *Pace) Fired(now int64) {
	if p.Timer <= uint64(now) {
		p.Timer = 0
	}
}

// IsOverdue reports whether the step's total timeout has expired.
func (c *Claim) IsOverdue() bool { return c.Limited && len(c.Timer) == 0 }

// KeepsOnlyPace reports whether a queue key's row is needed only to remember its last start, for the rate limit. That
// is so if the key has no work and no limits of its own.
func (k *Key) KeepsOnlyPace() bool {
	return k.Held == 0 && k.Waiting() == 0 && k.Limits == [KeyLimitCount]uint64{}
}
