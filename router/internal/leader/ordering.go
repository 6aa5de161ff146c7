package leader

import (
	"container/heap"
	"slices"

	"github.com/edri-io/edri/event"
)

// keyQueue holds the unfinished events of one ordering key. One of them (holder) is being delivered, or is delivered
// next. The others wait for it.
type keyQueue struct {
	holder  event.Position
	waiting []event.Position // ascending
	// These dead letters block the ordering key, so no waiting event is delivered until they are removed. Meanwhile
	// keyQueue.holder is the position of one of them, and has no entry in queue.open.
	barriers []event.Position
}

// takeKey reports whether the event is first in line for its ordering key. If not, it adds the event to the key's
// waiting list.
func (q *queue) takeKey(it *openEvent) bool {
	if it.key == 0 {
		return true
	}
	l := q.keys[it.key]
	switch {
	case l == nil:
		q.keys[it.key] = &keyQueue{holder: it.position}
		return true
	case l.holder == it.position:
		return true
	case !it.blocked:
		it.blocked = true
		i := len(l.waiting)
		for i > 0 && l.waiting[i-1] > it.position {
			i-- // A redriven dead letter may be older than the waiting events.
		}
		l.waiting = slices.Insert(l.waiting, i, it.position)
	}
	return false
}

// leaveKey releases the ordering key of a finished event, so that the key's next event can be delivered.
func (q *queue) leaveKey(it *openEvent) {
	l := q.keys[it.key]
	if it.key == 0 || l == nil || l.holder != it.position {
		return // If the event is in the waiting list, passKey skips it later.
	}
	q.passKey(it.key, l)
}

// passKey lets the next waiting event of an ordering key proceed, unless a dead letter blocks the key.
func (q *queue) passKey(key uint64, l *keyQueue) {
	if len(l.barriers) > 0 {
		l.holder = l.barriers[0]
		return
	}
	for len(l.waiting) > 0 {
		next := q.open[l.waiting[0]]
		l.waiting = l.waiting[1:]
		if next != nil {
			l.holder, next.blocked = next.position, false
			q.place(next)
			return
		}
	}
	delete(q.keys, key)
}

// place queues an event for the dispatcher's next action, which depends on the event's state. If another event with the
// same ordering key comes first, the event joins that key's waiting list instead.
func (q *queue) place(it *openEvent) {
	if !q.takeKey(it) {
		return
	}
	switch it.state {
	case stateReady:
		q.pushReady(it)
	case stateSuspect:
		heap.Push(&q.suspects, it.position)
	}
}

// pushReady queues an event that is ready for delivery. Events that may cause crashes are queued separately, because
// they are delivered one at a time.
func (q *queue) pushReady(it *openEvent) {
	if it.crashed && it.attempts >= q.isolateFrom() && q.isolated != it.position {
		heap.Push(&q.toIsolate, it.position)
	} else {
		heap.Push(&q.again, it.position)
	}
}

// popReady removes and returns the next event that is ready for delivery, or nil if there is none.
func (q *queue) popReady() *openEvent {
	for {
		from := &q.again
		alone := q.isolated == 0 && len(q.toIsolate) > 0
		if alone {
			from = &q.toIsolate
		}
		if len(*from) == 0 {
			return nil
		}
		it := q.open[pop(from)]
		if it == nil || it.state != stateReady || it.blocked {
			continue
		}
		if alone {
			q.isolated = it.position
		}
		return it
	}
}
