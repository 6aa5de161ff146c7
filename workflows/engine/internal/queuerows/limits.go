package queuerows

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A rate spreads its permits evenly. Timers are late, so a permit may count as granted a little earlier than it
// was: by the slack. The gaps are longer by as much. So no span of the length per has more permits than the
// rate, and a backlog gets at least 32 of 33.

// maxSlack is enough for a timer of a busy cluster.
const maxSlack = int64(100 * time.Millisecond)

// Rate is so many permits in a span; 0: any number.
type Rate struct {
	Permits uint64
	per     int64
}

func (r Rate) slack() int64 { return min(r.per/32, maxSlack) }

// Next returns from when on the rate allows a permit.
func (r Rate) Next(p Pace) int64 {
	if r.Permits == 0 || p.Last == 0 {
		return 0
	}
	n := int64(r.Permits)
	return rows.Later(int64(p.Last), (r.per+r.slack()+n-1)/n)
}

// Take counts a permit that the rate allows now.
func (r Rate) Take(p *Pace, now int64) {
	switch {
	case r.Permits == 0:
		p.Last = 0
	case p.Last == 0: // a key's row may have been deleted, so there is no slack
		p.Last = uint64(now)
	default:
		p.Last = uint64(max(r.Next(*p), now-r.slack()))
	}
}

func (q *Queue) Rate() Rate { return Rate{q.Limits[LimitRate], q.Per()} }

func (q *Queue) RateOf(k *Key) Rate {
	return Rate{cmp.Or(k.Limits[KeyRate], q.Limits[LimitRatePerKey]), q.Per()}
}

func (q *Queue) AtOnceOf(k *Key) uint64 {
	return cmp.Or(k.Limits[KeyAtOnce], q.Limits[LimitAtOncePerKey])
}

// IsFull reports whether as many permits are held as a limit allows.
func IsFull(held, limit uint64) bool { return limit != 0 && held >= limit }

// HasRoom reports whether the queue may grant a permit now, to some key.
func (q *Queue) HasRoom(now int64) bool {
	return !q.Paused && !IsFull(q.Held, q.Limits[LimitAtOnce]) && q.Rate().Next(q.Pace) <= now
}

// HasRoomFor reports whether the limits of a key allow a permit now.
func (q *Queue) HasRoomFor(k *Key, now int64) bool {
	return !IsFull(k.Held, q.AtOnceOf(k)) && q.RateOf(k).Next(k.Pace) <= now
}

// FirstPriority returns the highest priority, less one, in which a key waits for its turn; -1: none does.
func (q *Queue) FirstPriority() int {
	for i := range q.Orders {
		if q.Orders[i].Turns > 0 {
			return i
		}
	}
	return -1
}

func (p *Pace) Fired(now int64) {
	if p.Timer <= uint64(now) {
		p.Timer = 0
	}
}

func (c *Claim) IsOverdue() bool { return c.Limited && len(c.Timer) == 0 }

// KeepsOnlyPace reports whether a key has neither work nor limits of its own.
func (k *Key) KeepsOnlyPace() bool {
	return k.Held == 0 && k.Waiting() == 0 && k.Limits == [KeyLimitCount]uint64{}
}
