package leader

// A node keeps each event that it pushes in memory until the receiver answers. Only the leader knows an event's size
// before it is sent. So the leader counts that memory, and pauses the deliveries of a push that has used up its share.
//
// Each node has a memory budget. A push may use only as much memory as is still free in that budget. So a single push
// gets half of the budget, and n pushes with unresponsive receivers get 1/(n+1) each. Some memory stays free for other
// pushes.

const (
	defaultPushMemory = 32 << 20
	// requestBytes estimates the memory of a push's HTTP request without its event: a connection, buffers and stacks.
	requestBytes = 32 << 10
	// leastPushBytes is the memory that a push may use even if the node's budget is exhausted, so that no push stalls.
	leastPushBytes = 4 * requestBytes
	// pushAheadBytes bounds the events that the leader reads ahead for a push.
	pushAheadBytes = 256 << 10
)

// SetPushMemory sets how many bytes the pushes of each node may use. 0 means 32 MiB. Call it before Lead.
func (r *Leader) SetPushMemory(bytes int64) { r.pushMemory = bytes }

// pushMemory tracks, on the leader, how much memory each node uses for pushes.
type pushMemory struct {
	budget int64
	used   map[string]int64 // the bytes in use, by member name, which is the node's name
}

func (q *queue) pushes() bool { return q.Config.Target != nil && q.Config.Target.Push != "" }

// charge adds the memory of a push to its member's total. The node keeps the event twice: decoded, and as the
// request's body.
func (l *lease) charge(eventBytes int) {
	if m := l.member; m.queue.pushes() && m.fetch == nil {
		l.memory = requestBytes + 2*int64(eventBytes)
		m.addMemory(l.memory)
	}
}

// chargeResumed counts the memory of a push delivery that a member continues after reconnecting. The event's size comes
// from the journal, because another leader may have delivered the event.
func (d *dispatcher) chargeResumed(q *queue, it *openEvent) {
	if !q.pushes() {
		return
	}
	v := d.node.View()
	defer v.Close()
	eventBytes := 0 // If the event cannot be read, for example after a purge, only the fixed requestBytes count.
	if rec, err := v.Journal().Get(it.position); err == nil {
		eventBytes = len(rec.Event)
	}
	it.lease.charge(eventBytes)
}

// refund subtracts the memory of a push delivery from its member's total. A second call does nothing.
func (l *lease) refund() {
	if m := l.member; m != nil && m.memory > 0 {
		m.addMemory(-l.memory)
	}
	l.memory = 0
}

// refundAll releases all memory that is charged to a leaving member.
func (m *Member) refundAll() {
	if m.memory > 0 {
		m.withheld = 0
		m.addMemory(-m.memory)
	}
}

func (m *Member) addMemory(bytes int64) {
	used := m.dispatcher.pushMemory.used
	m.memory += bytes
	used[m.name] += bytes
	if used[m.name] == 0 {
		delete(used, m.name)
	}
	m.throttle()
}

// throttle pauses deliveries to a member that has used up its share of push memory. It resumes them once memory is
// free.
func (m *Member) throttle() {
	account := &m.dispatcher.pushMemory
	switch {
	case m.memory >= leastPushBytes && m.memory >= account.budget-account.used[m.name]:
		m.withheld += m.credits
		m.setCredits(0)
	case m.withheld > 0:
		m.setCredits(m.credits + m.withheld)
		m.withheld = 0
		// Schedule more deliveries only if the subscription was not deleted or moved by a seek meanwhile.
		if d := m.dispatcher; d.subs.byGeneration[m.queue.Generation] == m.queue {
			d.subs.enqueue(m.queue)
		}
	}
}
