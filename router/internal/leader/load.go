package leader

import (
	"container/heap"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/effectid"
	"github.com/edri-io/edri/router/internal/subconfig"
	"github.com/edri-io/edri/router/internal/views"
)

// load builds a new leader's in-memory state of all subscriptions from the stored state.
func (d *dispatcher) load() error {
	v := d.node.View()
	defer v.Close()
	d.inbox.Begin(v.Index)
	now := d.node.Now()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tokens.term, d.start = v.Term, v.Mark.Last
	d.subs.live = v.Mark.Last
	d.nextCheckpoint = now + int64(checkpointTick)
	d.unrecorded.begin(now)
	keys, err := effectid.NewKeys(v)
	if err != nil {
		return err
	}
	d.tokens.effectKeys, d.ids.keys = keys, keys
	for s, err := range views.Subscriptions(v, "", "") {
		if err != nil {
			return err
		}
		if err := d.open(v, s, now); err != nil {
			return err
		}
	}
	d.cleanup.garbage = true
	d.loaded.Store(true)
	return d.deadRequests.loadUnanswered(v)
}

// open builds the leader's in-memory state of one subscription. Members may still be handling pending events that they
// got from the previous leader.
func (d *dispatcher) open(v *core.View, s views.Subscription, now int64) error {
	q := newQueue(s)
	q.start, q.expectedUntil = d.start, now+int64(returnTime)
	if !d.loaded.Load() {
		q.rejoinUntil = q.expectedUntil
	}
	if err := q.loadBarriers(v); err != nil {
		return err
	}
	if err := d.ids.loadForms(v, q); err != nil {
		return err
	}
	if err := q.loadWhereStats(v); err != nil {
		return err
	}
	if _, err := d.filters.loadChanges(v, q); err != nil {
		return err
	}
	pending := stateSuspect
	if t := s.Config.Target; t != nil && t.Push != "" {
		// For a push, a leader change does not count as a failed attempt. The receiver may be down during many leader
		// changes, and an outage must not create dead letters.
		pending = stateReady
	}
	for p, err := range views.PendingOf(v, s.Generation) {
		if err != nil {
			return err
		}
		it := &openEvent{position: p.Position, key: p.Key, attempts: p.Attempts, state: pending}
		if p.Due != 0 {
			it.state = stateWaiting
		}
		q.add(it)
		q.place(it)
		if it.blocked && it.state == stateSuspect {
			// The event cannot have been delivered, because an earlier event of its key is unfinished.
			q.put(it, stateReady)
		}
	}
	if len(q.open) > 0 || q.committed < d.start {
		q.adoptUntil = now + int64(adoptionTime)
	}
	d.subs.queues[s.Config.Name] = q
	d.subs.byGeneration[s.Generation] = q
	d.subs.matcher.add(q)
	d.subs.enqueue(q)
	return nil
}

// remove makes the dispatcher forget a subscription. The caller must deal with the subscription's members.
func (d *dispatcher) remove(q *queue) {
	d.subs.setLive(q, false)
	delete(d.subs.queues, q.Config.Name)
	delete(d.subs.byGeneration, q.Generation)
	delete(d.filters.changes, q)
	d.subs.matcher.remove(q)
	if i := slices.Index(d.subs.work, q); i >= 0 {
		d.subs.work = slices.Delete(d.subs.work, i, i+1)
	}
}

// deletedUnderMember returns the error for the members of a deleted subscription. The message explains what a restart
// of the member's program would do, because a service manager is likely to restart it once it exits.
func deletedUnderMember(name string) *event.Error {
	return event.Errorf(event.CodeNotFound, "subscription %q does not exist any more: it was deleted with its progress; "+
		"a program that creates it again from the first event handles all events again, with new effect ids", name)
}

// reload updates the dispatcher after a subscription was created, changed, paused, resumed, moved or deleted.
func (d *dispatcher) reload(v *core.View, name string) error {
	d.cleanup.garbage = true
	old := d.subs.queues[name]
	s, found, err := views.SubscriptionOf(v, name)
	if err != nil {
		return err
	}
	if !found {
		if old != nil {
			d.remove(old)
			for _, m := range old.members {
				m.end(deletedUnderMember(name))
			}
		}
		return nil
	}
	if old != nil && old.Generation == s.Generation {
		d.subs.matcher.remove(old)
		if old.Config.OrderingKey != s.Config.OrderingKey {
			old.warnings.keyless = 0
		}
		d.alarms.warnOfRemovedHeaders(old.Config.Target, &s)
		old.Config, old.Paused, old.Note = s.Config, s.Paused, s.Note
		old.Where, old.Actor = s.Where, s.Actor
		old.Meaning = s.Meaning
		if err := old.loadWhereStats(v); err != nil {
			return err
		}
		old.order = subconfig.ParseOrderKey(s.Config.OrderingKey)
		if err := old.loadBarriers(v); err != nil {
			return err
		}
		d.subs.dropAhead(old) // The filter may have changed.
		d.subs.matcher.add(old)
		for _, m := range slices.Clone(old.members) {
			if err := m.superseded(old); err != nil {
				m.leave(true)
				m.end(err)
			}
		}
		d.subs.enqueue(old)
		return d.filters.reloadChanges(v, old)
	}
	var members []*Member
	if old != nil {
		members = old.members
		d.remove(old)
	}
	if err := d.open(v, s, d.node.Now()); err != nil {
		return err
	}
	q := d.subs.queues[name]
	// The subscription is new or was just moved by a seek, so no member has a delivery to resume.
	q.adoptUntil, q.start = 0, 0
	for _, m := range members {
		m.loseAll(old)
		m.queue = q
		q.members = append(q.members, m)
		q.credits += m.credits
	}
	d.ids.chooseForm(q)
	d.subs.enqueue(q)
	return nil
}

func pop(p *positions) event.Position { return heap.Pop(p).(event.Position) }
