package leader

import (
	"context"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

// Handled describes a subscription's progress on the events up to a position.
type Handled struct {
	// Done is true if each matching event is done, is lost, is a dead letter, or is held back behind a dead letter.
	Done bool
	// Dead lists the dead letters, Held the events that are held back, and Lost the events of recorded losses. Each
	// list has at most maxMissing positions, newest first.
	Dead, Held, Lost []event.Position
}

const (
	// maxMissing is the maximum length of each list in Handled.
	maxMissing = 100
	// maxWatches is how many callers may wait for subscriptions at a time.
	maxWatches = 10_000
)

// watch is a caller who waits until a subscription has handled a position.
type watch struct {
	name string
	to   event.Position
	// This is the position of an unfinished event that kept the caller waiting at the last check. It is 0 if the
	// subscription had not yet scanned the journal far enough.
	open event.Position
	over chan struct{} // closed when the caller should check the subscription's progress again
	// The event at the position checked was in the journal under these deletions. This saves markDeleted a read.
	checked   event.Position
	deletions log.Deletions
}

// AwaitHandled waits until a subscription has handled all events up to a position. If ctx ends first, Done is false
// in the result. Errors are *event.Error: not_found, overloaded, and not_leader or unavailable if the caller should
// try another node.
func (r *Leader) AwaitHandled(ctx context.Context, node Viewer, name string, to event.Position) (Handled, error) {
	for {
		w, held, err := r.watch(name, to)
		if err != nil {
			return Handled{}, err
		}
		if w == nil {
			h, err := handled(node, name, to)
			h.Held = held
			return h, err
		}
		select {
		case <-w.over:
		case <-ctx.Done():
			r.unwatch(w)
			return Handled{}, nil
		}
	}
}

// watch registers a waiting caller. If the subscription has already handled the events, it returns a nil watch and
// the events that are held back.
func (r *Leader) watch(name string, to event.Position) (w *watch, held []event.Position, err error) {
	d, err := r.leader()
	if err != nil {
		return nil, nil, err
	}
	defer d.mu.Unlock()
	q := d.subs.queues[name]
	if q == nil {
		return nil, nil, d.subs.notFound(name)
	}
	w = &watch{name: name, to: to, over: make(chan struct{})}
	// Trust q only if all subscription changes are loaded. Otherwise q may show the progress from before a seek.
	if !d.inbox.Behind() && w.handledBy(q, d.subs.live) {
		return nil, q.heldUpTo(to), nil
	}
	if len(d.waiters.watches) >= maxWatches {
		return nil, nil, event.Errorf(event.CodeOverloaded, "%d callers wait for subscriptions, as many as may", maxWatches)
	}
	d.waiters.watches = append(d.waiters.watches, w)
	d.inbox.Signal() // Wake the dispatcher, because the events may have been handled since its last check.
	return w, nil, nil
}

func (r *Leader) unwatch(w *watch) {
	if d, err := r.leader(); err == nil {
		defer d.mu.Unlock()
		d.waiters.watches = slices.DeleteFunc(d.waiters.watches, func(other *watch) bool { return other == w })
	}
}

// handledBy reports whether the caller's wait is over. That requires every matching event up to w.to to be finished, or
// blocked by a dead letter. To save work, it remembers one unfinished event, and searches again only when that event is
// finished.
func (w *watch) handledBy(q *queue, live event.Position) bool {
	if q.position(live) < w.to {
		return false
	}
	if it := q.open[w.open]; it != nil && q.isAwaited(it) {
		return false
	}
	for p, it := range q.open {
		if p <= w.to && q.isAwaited(it) {
			w.open = p
			return false
		}
	}
	return true
}

// isAwaited reports whether an unfinished event keeps callers waiting. A member that has a deleted event may still
// handle it.
func (q *queue) isAwaited(it *openEvent) bool {
	return q.heldBy(it) == 0 && (!it.deleted || it.state == stateLeased)
}

// The type waiters holds the callers that wait until a subscription has handled a position.
type waiters struct {
	node Node
	subs *subscriptions

	watches []*watch
}

// markDeleted marks the deleted events for which a caller waits, if the subscription is paused or has no members.
// Other subscriptions skip such events when they try to deliver them. It stops at the first event that still exists.
func (ws *waiters) markDeleted(q *queue, w *watch) {
	if !q.Paused && len(q.members) > 0 || len(q.open) == 0 {
		return
	}
	v := ws.node.View()
	defer v.Close()
	journal := v.Journal()
	if it := q.open[w.checked]; it != nil && q.isAwaited(it) && w.deletions == journal.Deletions() {
		return
	}
	for p, it := range q.open {
		if p > w.to || it.deleted || !q.isAwaited(it) {
			continue
		}
		if _, err := journal.Get(p); event.CodeOf(err) != event.CodeCompacted { // A delivery reports other errors.
			w.checked, w.deletions = p, journal.Deletions()
			return
		}
		it.deleted = true
	}
}

// heldUpTo returns the newest events up to a position that wait behind dead letters, newest first.
func (q *queue) heldUpTo(to event.Position) (list []event.Position) {
	if len(q.barriers) == 0 {
		return nil
	}
	for p, it := range q.open {
		if p <= to && q.heldBy(it) != 0 {
			list = append(list, p)
		}
	}
	slices.Sort(list)
	slices.Reverse(list)
	return list[:min(len(list), maxMissing)]
}

// wakeWatches wakes the callers whose subscriptions have handled the awaited position, or were deleted.
func (ws *waiters) wakeWatches() {
	if len(ws.watches) == 0 {
		return
	}
	ws.watches = slices.DeleteFunc(ws.watches, func(w *watch) bool {
		q := ws.subs.queues[w.name]
		if q != nil {
			ws.markDeleted(q, w)
		}
		over := q == nil || w.handledBy(q, ws.subs.live)
		if over {
			close(w.over)
		}
		return over
	})
}

// handled builds the result for a subscription that has handled all events up to a position.
func handled(node Viewer, name string, to event.Position) (Handled, error) {
	v := node.View()
	defer v.Close()
	s, found, err := views.SubscriptionOf(v, name)
	if err == nil && !found {
		err = views.NoSubscription(name)
	}
	if err != nil {
		return Handled{}, err
	}
	h := Handled{Done: true}
	h.Dead, err = lastDeadOf(v, s.ID, to, maxMissing)
	if err == nil {
		h.Lost, err = lastLostOf(v, &s, to, maxMissing)
	}
	return h, err
}

// lastDeadOf returns a subscription's newest dead letters up to a position, newest first.
func lastDeadOf(v *core.View, id uint64, to event.Position, most int) (list []event.Position, err error) {
	it := v.Scan(rows.Table, rows.EventKey(rows.KindDead, id, 0), rows.EventKey(rows.KindDead, id, to+1), true)
	defer it.Close()
	for len(list) < most && it.Next() {
		list = append(list, rows.PositionOf(it.Key()))
	}
	return list, it.Err()
}

// lastLostOf returns a subscription's newest lost positions up to a position, newest first. It leaves out the losses of
// an earlier subscription with the same name, and the events that the filter no longer selects.
func lastLostOf(v *core.View, s *views.Subscription, to event.Position, most int) ([]event.Position, error) {
	var lost core.Ranges
	for list, err := range v.RecordedLosses(core.LossQuery{Object: core.Subscriptions, Name: s.Config.Name}) {
		if err != nil {
			return nil, err
		}
		for _, l := range list.Losses {
			if l.Reader == s.ID && l.By != core.ByFilter {
				lost.AddAll(l.Positions.Within(0, to))
			}
		}
	}
	return lost.Newest(most), nil
}
