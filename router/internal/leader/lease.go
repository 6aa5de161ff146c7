package leader

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/token"
)

// tickQueue counts a failed attempt for each delivery of a subscription that has timed out. It also ends a new leader's
// wait for reconnecting members when the time is up.
func (d *dispatcher) tickQueue(q *queue, now int64) {
	if q.adopting() && (now >= q.adoptUntil || q.needsNoAdoption()) {
		q.adoptUntil = 0
		d.subs.enqueue(q)
	}
	if now >= q.fetchedUntil {
		q.fetchedUntil = 0
	}
	var late, orphaned []event.Position
	for _, it := range q.ended(now) {
		switch {
		case it.settling:
			// The member's result is being committed, so wait a little longer. If the result is a failure, a timeout
			// now could count the same attempt twice. That would happen if the timeout were committed first, or if the
			// failure had no retry delay.
			it.settling = false
			it.lease.until = now + int64(adoptionTime)
			q.endAt(it)
			continue
		case it.lease.member != nil:
			late = append(late, it.position)
			// A fetching client has no connection that shows whether it is alive, so assume a crash.
			it.crashed = it.crashed || it.lease.member.fetch != nil
		default:
			orphaned = append(orphaned, it.position)
			it.crashed = true
		}
		q.put(it, stateFailing)
	}
	d.lose(q, late, "it was not settled in time")
	d.lose(q, orphaned, "its member's connection broke")
}

// lose proposes to count a failed attempt for events whose deliveries timed out, or whose members disconnected.
func (d *dispatcher) lose(q *queue, list []event.Position, reason string) {
	if len(list) > 0 {
		slices.Sort(list)
		d.fail(q, list, routerop.FailLost, reason)
	}
}

// orphan shortens the timeouts of a disconnected member's deliveries. The member can resume them if it reconnects in
// time.
func (d *dispatcher) orphan(q *queue, m *Member) {
	until := d.node.Now() + int64(adoptionTime)
	for _, it := range q.open {
		if it.state == stateLeased && it.lease.member == m {
			it.lease.member = nil
			it.lease.until = min(it.lease.until, until)
			q.endAt(it)
		}
	}
}

// holdBriefly keeps an event from being delivered again while a member's result for it is being committed.
func (d *dispatcher) holdBriefly(q *queue, it *openEvent, t token.Token) {
	d.hold(q, it, lease{term: t.Term, number: t.Lease, attempt: t.Attempt, until: d.node.Now() + int64(adoptionTime)})
}

// release makes the events of a leaving member ready for other members, without counting an attempt. If the member's
// result for an event is still being committed, that event stays reserved for a short time.
func (d *dispatcher) release(q *queue, m *Member) {
	for _, it := range q.open {
		if it.state != stateLeased || it.lease.member != m {
			continue
		}
		if it.settling {
			d.holdBriefly(q, it, q.tokenOf(it))
			continue
		}
		d.subs.ready(q, it)
	}
	d.subs.enqueue(q)
}

// adopt lets a member continue a delivery that it received earlier, for example before it reconnected. It restarts the
// delivery's timeout, and reports whether the member now holds the event.
func (d *dispatcher) adopt(q *queue, m *Member, h Held) bool {
	t, err := token.ParseFor(h.Token, h.Position)
	if err != nil || t.Generation != q.Generation || !d.tokens.ofThisEpoch(h) {
		return false
	}
	l := lease{member: m, term: t.Term, number: t.Lease, attempt: t.Attempt, until: d.node.Now() + int64(q.Config.AckWait)}
	it := q.open[h.Position]
	switch {
	case it == nil && t.Term < d.tokens.term && h.Position > q.position(d.subs.live) && h.Position <= q.start:
		// The previous leader delivered the event, and this leader has not scanned that far yet.
		q.claim(h.Position, l)
		return true
	case it == nil:
		return false
	case it.state == stateLeased:
		// The member that presents the token gets the lease, even if its old connection still appears to be open.
		if !it.lease.is(t) {
			return false
		}
	case t.Term > d.tokens.term, it.state == stateWaiting, it.blocked, t.IsCounted(it.attempts):
		return false
	}
	d.hold(q, it, l)
	d.chargeResumed(q, it)
	return true
}

// claim records a delivery by the previous leader, for an event that this leader has not scanned yet. The leader will
// scan up to that event, and reserve it for the member that is still handling it. The lease has no member if the
// handler has finished, and only its result remains to be committed.
func (q *queue) claim(p event.Position, l lease) {
	if q.claims == nil {
		q.claims = map[event.Position]lease{}
	}
	if _, ok := q.claims[p]; !ok || l.member != nil {
		q.claims[p] = l
	}
	q.claimsTo = max(q.claimsTo, p)
}

// leasedBy looks up the event of a delivery. It returns nil unless the member still holds the event under the same
// delivery token.
func (q *queue) leasedBy(m *Member, h Held) *openEvent {
	t, err := token.ParseFor(h.Token, h.Position)
	it := q.open[h.Position]
	if err != nil || it == nil || it.state != stateLeased || it.lease.member != m ||
		t.Generation != q.Generation || !it.lease.is(t) || !m.dispatcher.tokens.ofThisEpoch(h) {
		return nil
	}
	return it
}

// Extend restarts the timeout (ack_wait) of the given deliveries. If the member no longer holds one of them, the next
// call of Take returns that delivery in its list of lost events.
func (m *Member) Extend(held []Held) {
	d := m.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	until := d.node.Now() + int64(m.queue.Config.AckWait)
	for _, h := range held {
		if a := d.unrecorded.heldBy(m, h); a != nil {
			a.until = until
		} else if it := m.queue.leasedBy(m, h); it != nil {
			it.lease.until = until
		} else if _, claimed := m.queue.claims[h.Position]; !claimed {
			m.lose(h)
		}
	}
}
