package router

import "github.com/edri-io/edri/event"

type state uint8

const (
	stateReady     state = iota // The event can be delivered.
	stateUncovered              // The event can be delivered once its advance is applied.
	stateSuspect                // A previous leader's attempt must be counted first.
	stateCounting               // The operation that counts that attempt is in flight.
	stateFailing                // The operation that fails or skips the event is in flight.
	stateWaiting                // The event waits for its backoff to end.
	stateAside                  // The event is a request that no member may take now.
	stateLeased

	states = iota
)

// item is an event that was matched and is not done.
type item struct {
	position         event.Position
	key              uint64
	attempts         int   // the number of failed attempts
	state            state // set by queue.put
	blocked          bool  // another event of its key comes first
	settling         bool  // the leader has admitted a settlement for the current lease
	crashed          bool  // the member was lost during the last attempt
	lateCheckDelayed bool  // see delayLateCheck
	lease            lease
	// delivered is the cluster time at which this leader began the current attempt. It is 0 if this leader did not
	// begin it.
	delivered int64
}

// lease is a member's hold on an event. Term, number and attempt are in its token.
type lease struct {
	member  *Member // nil if the member has disconnected
	term    uint64
	number  uint32
	attempt int
	until   int64 // the expiry, in cluster time
	looked  int64 // the time of the lease's entry in queue.ends, or 0 if it has none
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
		return 0 // The queue still searches for its next match, so that retention can proceed up to it.
	}
	return max(min(q.credits, q.Config.MaxInFlight-q.in[stateLeased]), 0)
}

// free returns room minus the events that are ready or being prepared for delivery. It limits how many events from a
// previous leader get a counted attempt or a pending row. Without the limit, such events could wait for a member
// while each new leader counts another attempt. They would become dead letters without ever being delivered.
func (q *queue) free() int {
	return max(q.room()-len(q.again)-q.in[stateUncovered]-q.in[stateCounting], 0)
}
