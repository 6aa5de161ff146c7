package leader

import (
	"fmt"

	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/note"
)

// note updates the leader's memory from the state machine's change notifications, and from the results of proposed
// operations.
func (d *dispatcher) note(notes []any) error {
	if len(notes) == 0 {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.node.Now()
	for _, n := range notes {
		switch n := n.(type) {
		case note.Done:
			d.counts.settled(n.Verb, n.Dead)
			d.deadRequests.settled(n.Position)
			d.links.retryPostponed(n.Position)
			if q := d.subs.byGeneration[n.Generation]; q != nil {
				d.counts.took(q.open[n.Position], n.Verb, now)
				q.attempts.finish(n.Dead)
				if n.Barrier != 0 {
					q.addBarrier(n.Position, n.Barrier)
				}
				q.done(n.Position)
				d.subs.enqueue(q)
			}
		case note.Skipped:
			if q := d.subs.byGeneration[n.Generation]; q != nil {
				q.revoke(q.open[n.Position])
			}
		case note.Waiting:
			d.counts.settled(n.Verb, false)
			if q := d.subs.byGeneration[n.Generation]; q != nil {
				d.counts.took(q.open[n.Position], n.Verb, now)
				q.attempts.Failed++
				d.failed(q, n)
			}
		case note.Ready:
			if q := d.subs.byGeneration[n.Generation]; q != nil {
				d.waited(q, n)
			}
		case note.Returned:
			if q := d.subs.byGeneration[n.Generation]; q != nil && q.open[n.Position] == nil {
				it := &openEvent{position: n.Position, attempts: n.Attempts}
				q.add(it)
				d.subs.ready(q, it)
			}
		case note.Dismissed:
			if q := d.subs.byGeneration[n.Generation]; q != nil {
				q.removeBarrier(n.Position)
				d.subs.enqueue(q)
			}
		case note.Advanced:
			if q := d.subs.byGeneration[n.Generation]; q != nil {
				d.cursors.advanced(q, n.To)
			}
		case note.Lost:
			if q := d.subs.byGeneration[n.Generation]; q != nil {
				d.lost(q, n.From, n.To)
			}
		case note.Deleted:
			if q := d.subs.byGeneration[n.Generation]; q != nil && !q.live {
				// Search for the next match again, so that even a subscription without members moves past these events.
				d.subs.dropAhead(q)
				d.subs.enqueue(q)
			}
		case note.Forgotten:
			d.cleanup.forgotten(n)
		case note.Subscription:
			if err := d.changed(n.Name); err != nil {
				return err
			}
			d.inbox.Changed()
		case inbox.Outcome:
			if n.Failed {
				d.retries = append(d.retries, n.Then)
			} else {
				n.Then()
			}
		case note.Unanswered:
			d.deadRequests.lookAt(n.Position)
		case note.Request:
			// The request has ended. Its callers are woken elsewhere, by responses.Waiters.
			delete(d.deadRequests.open, n.Position)
			d.links.retryPostponed(n.Position)
		case note.Superseded:
			d.supersede(n)
		case note.Repeated:
			d.alarms.alarmRepeated(n)
		case note.Declined:
			d.links.retryPostponed(n.Position)
		case note.Target:
			// There is nothing to do here, because Leader.observe handles this notification.
		default:
			panic(fmt.Sprintf("router: note %T", n))
		}
	}
	return nil
}

func (d *dispatcher) changed(name string) error {
	v := d.node.View()
	defer v.Close()
	return d.reload(v, name)
}

// failed updates the leader's memory after a failed attempt was committed.
func (d *dispatcher) failed(q *queue, n note.Waiting) {
	it := q.open[n.Position]
	if it == nil {
		return
	}
	it.attempts = n.Attempts
	if n.Due != 0 {
		q.put(it, stateWaiting)
		if q.isolated == n.Position {
			q.isolated = 0 // The event now waits for its retry, so the next event that may cause crashes can be tried.
		}
		d.subs.enqueue(q) // The failed delivery is no longer in flight, which makes room for another.
		return
	}
	d.subs.ready(q, it)
}

// waited makes an event ready after its backoff has ended, or after it was redriven.
func (d *dispatcher) waited(q *queue, n note.Ready) {
	it := q.open[n.Position]
	switch {
	case it == nil:
		it = &openEvent{position: n.Position, key: n.Key}
		q.add(it)
		q.removeBarrier(n.Position)
	case it.state != stateWaiting:
		return
	}
	d.subs.ready(q, it)
}
