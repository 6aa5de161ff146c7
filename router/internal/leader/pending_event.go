package leader

import "github.com/edri-io/edri/event"

type eventState uint8

const (
	stateReady     eventState = iota // The event can be delivered.
	stateUncovered                   // The event can be delivered once it is stored as pending.
	stateSuspect                     // The previous leader may have delivered the event; that attempt must be counted.
	stateCounting                    // The operation that counts the previous leader's attempt is in flight.
	stateFailing                     // The operation that fails or skips the event is in flight.
	stateWaiting                     // The event waits for its backoff to end.
	statePostponed                   // The event is a request that no member may take now.
	stateLeased

	states = iota
)

// openEvent is the leader's in-memory state of an event that a subscription has selected and not finished.
type openEvent struct {
	position         event.Position
	key              uint64
	attempts         int        // the number of failed attempts
	state            eventState // set by queue.put
	blocked          bool       // true if an earlier event with the same ordering key must finish first
	settling         bool       // true while the member's result, such as an ack, is being committed
	crashed          bool       // the member was lost during the last attempt
	lateCheckDelayed bool       // true if the request has waited for its next check; see delayLateCheck
	deleted          bool       // true if markDeleted has found the event missing from the journal
	lease            lease
	// This is the cluster time at which this leader delivered the event for the current attempt, or 0 if it has not.
	delivered int64
}

// lease reserves an event for one member for a limited time. Its Raft term, sequence number and attempt number also go
// into the token that identifies the delivery.
type lease struct {
	member  *Member // nil if the member has disconnected
	term    uint64
	number  uint32
	attempt int
	until   int64 // the expiry, in cluster time
	looked  int64 // the time of the next expiry check in queue.ends, or 0 if none is scheduled
	memory  int64 // the bytes that the lease adds to Member.memory
}

func (q *queue) add(it *openEvent) {
	q.open[it.position] = it
	q.in[it.state]++
	q.oldest = min(q.oldest, it.position)
}

// put changes the delivery state of an unfinished event. Unless the new state is stateLeased, the event is no longer
// reserved for a member.
func (q *queue) put(it *openEvent, s eventState) {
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

// revoke tells the member that is handling an event to stop. The event (it) may be nil.
func (q *queue) revoke(it *openEvent) {
	if it != nil && it.state == stateLeased && it.lease.member != nil {
		m := it.lease.member
		m.lose(Held{it.position, m.dispatcher.tokens.encodeToken(q.tokenOf(it))})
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
	q.progress.finished++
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

// free returns how many more events the leader may prepare for delivery. That is the members' capacity, minus the
// events that are already ready or being prepared.
//
// The limit matters after a leader change. Preparing an event then stores it as pending, or counts a failed attempt.
// Without the limit, each new leader would count an attempt for events that only wait for a member. They could become
// dead letters without ever being delivered.
func (q *queue) free() int {
	return max(q.room()-len(q.again)-q.in[stateUncovered]-q.in[stateCounting], 0)
}
