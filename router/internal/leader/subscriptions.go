package leader

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/reasons"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/views"
)

// The type subscriptions holds the queues of all subscriptions, and knows which of them have work.
type subscriptions struct {
	node  Node
	inbox *inbox.Inbox

	queues map[string]*queue
	// byGeneration finds a subscription by its generation, a unique number that changes at each seek. The state
	// machine's notifications identify subscriptions by this number.
	byGeneration map[uint64]*queue
	matcher      matcher
	// Subscriptions that have caught up with the journal share this position. They have received all matching events up
	// to it.
	live       event.Position
	liveQueues int
	// work lists the subscriptions that may have events to deliver.
	work []*queue
}

// enqueue schedules a subscription that may have events to deliver, and wakes the dispatcher.
func (s *subscriptions) enqueue(q *queue) {
	if !q.queued {
		q.queued = true
		s.work = append(s.work, q)
	}
	s.inbox.Signal()
}

// dropAhead drops the events that were read ahead, so that their positions are read again.
func (s *subscriptions) dropAhead(q *queue) {
	q.matched = q.position(s.live)
	s.setLive(q, false)
	q.more = false
	q.ahead, q.aheadTo = nil, 0
}

// ready marks an event as ready for delivery, and puts its subscription on the dispatcher's work list.
func (s *subscriptions) ready(q *queue, it *openEvent) {
	q.put(it, stateReady)
	q.place(it)
	s.enqueue(q)
}

// setLive records whether a subscription has caught up with the journal.
func (s *subscriptions) setLive(q *queue, live bool) {
	if q.live != live {
		q.live = live
		if live {
			s.liveQueues++
		} else {
			s.liveQueues--
		}
	}
}

// justDeleted reports whether q's subscription has been deleted, although the dispatcher has not loaded that change
// yet.
func (s *subscriptions) justDeleted(q *queue) bool {
	if !s.inbox.Behind() {
		return false
	}
	v := s.node.View()
	defer v.Close()
	_, found, err := views.SubscriptionOf(v, q.Config.Name)
	return err == nil && !found
}

// notFound returns the error for an unknown subscription. If the dispatcher has not loaded all subscription changes
// yet, the subscription may be new. The error then has the code "unavailable", so that the client retries.
func (s *subscriptions) notFound(name string) *event.Error {
	if s.inbox.Behind() {
		return errBehind()
	}
	return views.NoSubscription(name)
}

func errBehind() *event.Error {
	return event.Errorf(event.CodeUnavailable, reasons.SubscriptionsBehind)
}
