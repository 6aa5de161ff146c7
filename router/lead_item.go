package router

import "github.com/edri-io/edri/event"

type state uint8

const (
	stateReady     state = iota // The event can be delivered.
	stateUncovered              // The event can be delivered once it is stored as pending.
	stateSuspect                // The previous leader may have delivered the event; that attempt must be counted.
	stateCounting               // The operation that counts the previous leader's attempt is in flight.
	stateFailing                // The operation that fails or skips the event is in flight.
	stateWaiting                // The event waits for its backoff to end.
	stateAside                  // The event is a request that no member may take now.
	stateLeased

	states = iota
)

// item is the leader's in-memory state of an event that a subscription has selected and not finished.
type item struct {
	position         event.Position
	key              uint64
	attempts         int   // the number of failed attempts
	state            state // set by queue.put
	blocked          bool  // true if an earlier event with the same ordering key must finish first
	settling         bool  // true while the member's result, such as an ack, is being committed
	crashed          bool  // the member was lost during the last attempt
	lateCheckDelayed bool  // see delayLateCheck
	lease            lease
	// delivered is the cluster time at which this leader began the current attempt. It is 0 if this leader did not
	// begin it.
	delivered int64
}

// lease reserves an event for one member for a limited time. The fields term, number and attempt also go into the token
// that identifies the delivery.
type lease struct {
	member  *Member // nil if the member has disconnected
	term    uint64
	number  uint32
	attempt int
	until   int64 // the expiry, in cluster time
	looked  int64 // the time of the next expiry check in queue.ends, or 0 if none is scheduled
	memory  int64 // the bytes that the lease adds to Member.memory
}

func (q *queue) add(it *item) {
	q.open[it.position] = it
	q.in[it.state]++
	q.oldest = min(q.oldest, it.position)
}

// put changes the state of an item. Any state other than stateLeased ends the item's lease.
func (q *queue) put(it *item, s state) {
	it.lease.refund()
	q.in[it.state]--
	q.in[s]++
	it.state = s
	if s != stateLeased {
		it.lease, it.settling = lease{}, false
	}
	if s == stateReady || s == stateWaiting {
		it.delivered = 0
	}
}

// revoke tells the member that has an event to stop. The item may be nil.
func (q *queue) revoke(it *item) {
	if it != nil && it.state == stateLeased && it.lease.member != nil {
		m := it.lease.member
		m.lose(Held{it.position, m.dispatcher.encodeToken(q.tokenOf(it))})
	}
}

// done removes a finished event from the queue.
func (q *queue) done(p event.Position) {
	it := q.open[p]
	if it == nil {
		return
	}
	q.in[it.state]--
	it.lease.refund()
	q.pace.finished++
	delete(q.open, p)
	if q.isolated == p {
		q.isolated = 0
	}
	q.leaveKey(it)
}

// room returns how many more events may be delivered now.
func (q *queue) room() int {
	if q.Paused || q.ids.setting {
		// The leader still scans for the next matching event, so that retention can delete the events before it.
		return 0
	}
	return max(min(q.credits, q.Config.MaxInFlight-q.in[stateLeased]), 0)
}

// free returns how many more events may be prepared for delivery: q.room() minus the events that are already ready or
// being prepared. Preparing an event from a previous leader counts a failed attempt, or stores it as pending. Without
// this limit, events could wait for a member while each new leader counts another attempt. They would become dead
// letters without ever being delivered.
func (q *queue) free() int {
	return max(q.room()-len(q.again)-q.in[stateUncovered]-q.in[stateCounting], 0)
}
