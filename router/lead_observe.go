package router

import "fmt"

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
		case noteDone:
			d.counts.settled(n.verb, n.dead)
			d.answering.settled(n.position)
			d.retryPostponed(n.position)
			if q := d.byGeneration[n.generation]; q != nil {
				d.counts.took(q.open[n.position], n.verb, now)
				q.attempts.finish(n.dead)
				if n.barrier != 0 {
					q.addBarrier(n.position, n.barrier)
				}
				q.done(n.position)
				d.enqueue(q)
			}
		case noteSkipped:
			if q := d.byGeneration[n.generation]; q != nil {
				q.revoke(q.open[n.position])
			}
		case noteWaiting:
			d.counts.settled(n.verb, false)
			if q := d.byGeneration[n.generation]; q != nil {
				d.counts.took(q.open[n.position], n.verb, now)
				q.attempts.Failed++
				d.failed(q, n)
			}
		case noteReady:
			if q := d.byGeneration[n.generation]; q != nil {
				d.waited(q, n)
			}
		case noteReturned:
			if q := d.byGeneration[n.generation]; q != nil && q.open[n.position] == nil {
				it := &item{position: n.position, attempts: n.attempts}
				q.add(it)
				d.ready(q, it)
			}
		case noteDismissed:
			if q := d.byGeneration[n.generation]; q != nil {
				q.removeBarrier(n.position)
				d.enqueue(q)
			}
		case noteAdvanced:
			if q := d.byGeneration[n.generation]; q != nil {
				d.advanced(q, n.to)
			}
		case noteLost:
			if q := d.byGeneration[n.generation]; q != nil {
				d.lost(q, n.from, n.to)
			}
		case noteDeleted:
			if q := d.byGeneration[n.generation]; q != nil && !q.live {
				// Search for the next match again, so that even a subscription without members moves past these events.
				d.dropAhead(q)
				d.enqueue(q)
			}
		case noteForgotten:
			d.forgotten(n)
		case noteSubscription:
			if err := d.changed(n.name); err != nil {
				return err
			}
			d.inbox.changed()
		case outcome:
			if n.failed {
				d.retries = append(d.retries, n.then)
			} else {
				n.then()
			}
		case noteUnanswered:
			d.answering.lookAt(n.position)
		case noteRequest:
			// The request has ended. Its callers are woken elsewhere, by waiting.wake.
			delete(d.answering.open, n.position)
			d.retryPostponed(n.position)
		case noteSuperseded:
			d.supersede(n)
		case noteRepeated:
			d.alarmRepeated(n)
		case noteDeclined:
			d.retryPostponed(n.position)
		case noteTarget:
			// There is nothing to do here, because Router.observe handles this notification.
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
func (d *dispatcher) failed(q *queue, n noteWaiting) {
	it := q.open[n.position]
	if it == nil {
		return
	}
	it.attempts = n.attempts
	if n.due != 0 {
		q.put(it, stateWaiting)
		if q.isolated == n.position {
			q.isolated = 0 // The event now waits for its retry, so the next event that may cause crashes can be tried.
		}
		d.enqueue(q) // The failed delivery is no longer in flight, which makes room for another.
		return
	}
	d.ready(q, it)
}

// waited makes an event ready after its backoff has ended, or after it was redriven.
func (d *dispatcher) waited(q *queue, n noteReady) {
	it := q.open[n.position]
	switch {
	case it == nil:
		it = &item{position: n.position, key: n.key}
		q.add(it)
		q.removeBarrier(n.position)
	case it.state != stateWaiting:
		return
	}
	d.ready(q, it)
}
