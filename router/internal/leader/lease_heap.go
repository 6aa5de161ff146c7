package leader

import (
	"slices"

	"github.com/edri-io/edri/event"
)

// leaseEnd is the time at which the leader must check whether a delivery has timed out.
type leaseEnd struct {
	position event.Position
	until    int64
}

// leaseEnds is a min-heap of delivery timeouts. A new delivery usually times out after all others, so adding it usually
// costs one comparison.
type leaseEnds []leaseEnd

func (l *leaseEnds) push(e leaseEnd) {
	*l = append(*l, e)
	h := *l
	for i := len(h) - 1; i > 0; {
		parent := (i - 1) / 2
		if h[parent].until <= h[i].until {
			return
		}
		h[parent], h[i] = h[i], h[parent]
		i = parent
	}
}

func (l *leaseEnds) pop() leaseEnd {
	h := *l
	first, last := h[0], len(h)-1
	h[0] = h[last]
	*l = h[:last]
	(*l).down(0)
	if last == 0 {
		*l = nil
	}
	return first
}

func (l leaseEnds) down(i int) {
	for {
		least := i
		for _, child := range [...]int{2*i + 1, 2*i + 2} {
			if child < len(l) && l[child].until < l[least].until {
				least = child
			}
		}
		if least == i {
			return
		}
		l[i], l[least] = l[least], l[i]
		i = least
	}
}

// The heap of timeouts keeps entries for deliveries that have already ended. Removing them is only worthwhile once the
// heap has minLeaseEnds entries.
const minLeaseEnds = 1024

// endAt schedules a check of whether an event's delivery has timed out. If an earlier check is already scheduled,
// nothing is added, because that check will schedule the next one.
func (q *queue) endAt(it *openEvent) {
	if l := &it.lease; l.looked == 0 || l.until < l.looked {
		l.looked = l.until
		q.ends.push(leaseEnd{it.position, l.until})
	}
	if len(q.ends) > 2*q.in[stateLeased]+minLeaseEnds {
		q.ends = slices.DeleteFunc(q.ends, q.isStaleEnd)
		for i := len(q.ends)/2 - 1; i >= 0; i-- {
			q.ends.down(i)
		}
	}
}

// isStaleEnd reports whether a scheduled timeout check is obsolete. It is if the delivery has ended, or if another
// check has replaced it.
func (q *queue) isStaleEnd(end leaseEnd) bool {
	it := q.open[end.position]
	return it == nil || it.state != stateLeased || it.lease.looked != end.until
}

// ended returns the events whose deliveries have timed out.
func (q *queue) ended(now int64) []*openEvent {
	var over []*openEvent
	for len(q.ends) > 0 && q.ends[0].until <= now {
		end := q.ends.pop()
		if q.isStaleEnd(end) {
			continue
		}
		it := q.open[end.position]
		it.lease.looked = 0
		if it.lease.until > now {
			q.endAt(it) // The lease was extended.
		} else {
			over = append(over, it)
		}
	}
	return over
}
