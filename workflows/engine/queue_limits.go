package engine

import (
	"cmp"
	"time"
)

// A rate spreads its permits evenly. Timers are late, so a permit may count as granted a little earlier than it
// was: by the slack. The gaps are longer by as much. So no span of the length per has more permits than the
// rate, and a backlog gets at least 32 of 33.

// maxSlack is enough for a timer of a busy cluster.
const maxSlack = int64(100 * time.Millisecond)

// rate is so many permits in a span; 0: any number.
type rate struct {
	permits uint64
	per     int64
}

func (r rate) slack() int64 { return min(r.per/32, maxSlack) }

// next returns from when on the rate allows a permit.
func (r rate) next(p pace) int64 {
	if r.permits == 0 || p.last == 0 {
		return 0
	}
	n := int64(r.permits)
	return later(int64(p.last), (r.per+r.slack()+n-1)/n)
}

// take counts a permit that the rate allows now.
func (r rate) take(p *pace, now int64) {
	switch {
	case r.permits == 0:
		p.last = 0
	case p.last == 0: // a key's row may have been deleted, so there is no slack
		p.last = uint64(now)
	default:
		p.last = uint64(max(r.next(*p), now-r.slack()))
	}
}

func (q *permitQueue) rate() rate { return rate{q.limits[limitRate], q.per()} }

func (q *permitQueue) rateOf(k *queueKey) rate {
	return rate{cmp.Or(k.limits[keyRate], q.limits[limitRatePerKey]), q.per()}
}

func (q *permitQueue) atOnceOf(k *queueKey) uint64 {
	return cmp.Or(k.limits[keyAtOnce], q.limits[limitAtOncePerKey])
}

// isFull reports whether as many permits are held as a limit allows.
func isFull(held, limit uint64) bool { return limit != 0 && held >= limit }

// hasRoom reports whether the queue may grant a permit now, to some key.
func (q *permitQueue) hasRoom(now int64) bool {
	return !q.paused && !isFull(q.held, q.limits[limitAtOnce]) && q.rate().next(q.pace) <= now
}

// hasRoomFor reports whether the limits of a key allow a permit now.
func (q *permitQueue) hasRoomFor(k *queueKey, now int64) bool {
	return !isFull(k.held, q.atOnceOf(k)) && q.rateOf(k).next(k.pace) <= now
}

// firstPriority returns the highest priority, less one, in which a key waits for its turn; -1: none does.
func (q *permitQueue) firstPriority() int {
	for i := range q.orders {
		if q.orders[i].turns > 0 {
			return i
		}
	}
	return -1
}
