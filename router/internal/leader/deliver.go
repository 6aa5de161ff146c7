package leader

import (
	"context"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/token"
	"github.com/edri-io/edri/router/internal/views"
)

// take adds a newly matched event to the queue, and delivers it at once if possible.
func (d *dispatcher) take(v *core.View, q *queue, rec *log.Record, h *event.Header) error {
	it := &openEvent{position: rec.Position, key: q.order.Hash(rec, h)}
	d.alarms.countKeyless(q, it)
	q.add(it)
	q.fresh = append(q.fresh, it)
	claimed, ok := q.claims[it.position]
	switch {
	case ok && claimed.member != nil:
		q.takeKey(it)
		d.hold(q, it, claimed)
		it.lease.charge(len(rec.Event))
	case it.position <= q.start:
		// The previous leader may have delivered this event and crashed because of it. Store the event as pending
		// before delivering it. If this leader crashes too, the next leader then counts the attempt.
		q.put(it, stateUncovered)
		q.place(it) // Later events with the same ordering key now wait for this event.
		q.uncovered = append(q.uncovered, it)
	case q.room() > 0 && q.takeKey(it):
		return d.handOut(v, q, it, rec, h)
	default:
		q.place(it)
	}
	return nil
}

// handOut delivers an event to the next member that has capacity. The caller ensures that there is such a member.
func (d *dispatcher) handOut(v *core.View, q *queue, it *openEvent, rec *log.Record, h *event.Header) error {
	var request views.Request
	if string(h.Kind) == event.KindRequest {
		var known bool
		var err error
		request, known, err = views.RequestOf(v, it.position)
		if err != nil {
			return err
		}
		if known && (request.State != views.RequestOpen || request.Deadline <= d.node.Now()) {
			if !q.awaitsLate(&request) {
				d.alarms.countSkippedRequest(q, it, &request)
				d.skip(q, it) // The request no longer accepts responses.
				return nil
			}
			if d.links.delayLateCheck(q, it, &request) {
				return nil
			}
		}
		if c := request.Attempts; c != nil && (!known || c.IsClosed(d.node.Now())) {
			d.skip(q, it)
			return nil
		}
		if !request.Claims.Holder.IsZero() && q.handles(h.Type) {
			d.skip(q, it) // Another cluster claimed the request before this handler existed.
			return nil
		}
		if !q.Linked && (d.links.waitsForLinks(rec, h, &request) || q.waitsForEarlierAttempt(v, request.Attempts)) {
			d.links.postpone(q, it, postponeTime)
			return nil
		}
	}
	var m *Member
	if !q.Linked {
		m = q.nextMember()
	} else if stays, err := hadLocalHandler(v, rec, h, &request); err != nil {
		return err
	} else if stays {
		d.skip(q, it)
		return nil
	} else if m = d.carrier(v, q, it, rec, h, &request); m == nil {
		return nil
	}
	it.crashed = false
	d.tokens.leases++
	d.counts.delivered(it.attempts)
	now, wait := d.node.Now(), int64(q.Config.AckWait)
	d.counts.began(it, rec.Stamp, now)
	d.hold(q, it, lease{member: m, term: d.tokens.term, number: d.tokens.leases, attempt: it.attempts + 1, until: now + wait})
	m.credits--
	q.credits--
	it.lease.charge(len(rec.Event))
	out := &Delivery{
		Record: rec, Attempt: it.attempts + 1, Generation: q.Generation, Lease: wait, RequestDeadline: request.Deadline,
		Token: d.tokens.encodeToken(q.tokenOf(it)), Last: it.attempts+1 >= q.Config.MaxDeliver,
	}
	if err := d.ids.identify(v, m, out, h, request.Attempts); err != nil {
		return err
	}
	m.deliver(out)
	return nil
}

// nextMember returns the next member, in round-robin order, that accepts another delivery.
func (q *queue) nextMember() *Member {
	for {
		q.turn++
		if m := q.members[q.turn%len(q.members)]; m.credits > 0 {
			return m
		}
	}
}

// hold creates or replaces the lease of an event, which reserves the event for one member for a limited time.
func (d *dispatcher) hold(q *queue, it *openEvent, l lease) {
	if it.state == stateLeased {
		l.looked = it.lease.looked
	}
	q.put(it, stateLeased)
	it.lease = l
	q.endAt(it)
}

// skip proposes to mark an event as finished, because it no longer needs to be delivered.
func (d *dispatcher) skip(q *queue, it *openEvent) {
	q.put(it, stateFailing)
	if it.position > q.proposed {
		d.cursors.advance(q)
	}
	body := encodeSettle(q.Config.Name, token.Token{Generation: q.Generation, Position: it.position, Term: d.tokens.term}, routerop.VerbSkip)
	d.node.Enqueue(ops.Settle, body, func(err *event.Error) {
		if err != nil && err.Code != event.CodeAlreadyAcked {
			d.inbox.Add(inbox.Outcome{Failed: true, Then: func() {
				if q.open[it.position] == it && it.state == stateFailing {
					d.subs.ready(q, it)
				}
			}})
		}
	})
}

// encodeSettle encodes the result of a delivery, such as a skip, as an edri.v1.Settle.
func encodeSettle(name string, t token.Token, verb uint64) []byte {
	b := wire.AppendBytes(nil, 1, []byte(name))
	b = wire.AppendUint(b, 2, uint64(t.Position))
	b = wire.AppendBytes(b, 3, t.AppendTo(nil))
	return wire.AppendUint(b, 4, verb)
}

// countSuspects counts a failed attempt for pending events that the previous leader may have delivered. So an event
// that crashes nodes or members finally becomes a dead letter.
//
// From the third attempt on, the leader delivers such events one at a time. Otherwise each crash would also cost the
// harmless events an attempt.
func (d *dispatcher) countSuspects(q *queue) {
	var batch []event.Position
	for len(q.suspects) > 0 && q.free() > 0 && len(batch) < batchEvents && q.isolated == 0 {
		it := q.open[q.suspects[0]]
		if it == nil || it.state != stateSuspect || it.blocked {
			pop(&q.suspects)
			continue
		}
		if it.attempts >= q.isolateFrom() {
			if len(batch) > 0 {
				break
			}
			q.isolated = it.position
		}
		pop(&q.suspects)
		q.put(it, stateCounting)
		batch = append(batch, it.position)
	}
	if len(batch) > 0 {
		d.fail(q, batch, routerop.FailSuspect, "the node that had handed it out stopped to lead")
	}
}

// isolateAttempts is the number of failures after which events that may cause crashes are delivered one at a time. It
// applies to events whose leader or member disappeared during the delivery.
const isolateAttempts = 2

// isolateFrom returns the number of failures after which events that may cause crashes are delivered one at a time.
//
// This is normally isolateAttempts, but it is lowered so that two attempts remain. A harmless event may lose one
// attempt in a crash that another event caused, and then needs one more.
func (q *queue) isolateFrom() int {
	if q.Linked {
		return q.Config.MaxDeliver // A link's members are lost through network failures, not because of an event.
	}
	return max(0, min(isolateAttempts, q.Config.MaxDeliver-2))
}

// fail proposes to count a failed attempt for events whose members never reported a result.
func (d *dispatcher) fail(q *queue, batch []event.Position, how int, reason string) {
	if batch[len(batch)-1] > q.proposed {
		d.cursors.advance(q)
	}
	d.node.Enqueue(ops.Fail, routerop.EncodeFail(q.Generation, batch, reason, how), func(err *event.Error) {
		d.inbox.Add(inbox.Outcome{Failed: err != nil, Then: func() {
			again := func() { d.failAgain(q, batch, how, reason) }
			if err != nil {
				again()
			} else if len(q.failing(batch)) > 0 {
				// The failures were not counted, because the earlier operation that should store these events as
				// pending had no effect. Try again at the next tick.
				d.retries = append(d.retries, again)
			}
		}})
	})
}

// failAgain proposes once more to count failed attempts. The first proposal was rejected, had an unknown outcome, or
// came before the events were stored as pending. failAgain leaves out the events whose failures were counted after all.
func (d *dispatcher) failAgain(q *queue, batch []event.Position, how int, reason string) {
	if d.subs.byGeneration[q.Generation] != q {
		return
	}
	if left := q.failing(batch); len(left) > 0 {
		d.fail(q, left, how, reason)
	}
}

// failing returns the events of batch whose failures have not been applied yet.
func (q *queue) failing(batch []event.Position) []event.Position {
	var left []event.Position
	for _, p := range batch {
		if it := q.open[p]; it != nil && (it.state == stateFailing || it.state == stateCounting) {
			left = append(left, p)
		}
	}
	return left
}

// traceDelivery records a tracing span from the commit of an event to its delivery, if the event belongs to a trace.
func (d *dispatcher) traceDelivery(subscription string, delivery *Delivery) {
	rec := delivery.Record
	e := spans.ItemOf(rec.Event)
	if e.Trace.IsZero() {
		return
	}
	_, span := spans.Start(context.Background(), spans.Options{
		Name: "deliver " + subscription, Kind: spans.Internal, Parent: e.Trace, Age: time.Duration(d.node.Now() - rec.Stamp),
		Attributes: spans.Messaging("deliver", "receive", string(e.Type), string(e.ID), spans.Delivery(subscription, rec.Position, delivery.Attempt)...),
	})
	span.End("")
}
