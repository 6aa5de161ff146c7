package router

// A node keeps each event that it pushes in memory until the receiver answers. Only the leader knows an event's
// size before it is sent. So the leader counts that memory, and withholds the credits of a push that has its share.
//
// A push has its share if it uses as much as its node has free. So one push gets half of the budget, n silent
// receivers get 1/(n+1) each, and some memory stays free for the others.

const (
	defaultPushMemory = 32 << 20
	// requestBytes estimates the memory of a request without its event: a connection, buffers and stacks.
	requestBytes = 32 << 10
	// leastPushBytes is the share of a push when nothing is free, so that no push stands still.
	leastPushBytes = 4 * requestBytes
	// pushAheadBytes bounds the events that the leader reads ahead for a push.
	pushAheadBytes = 256 << 10
)

// SetPushMemory sets the bytes that the pushes of each node may use; 0: 32 MiB. Call it before Lead.
func (r *Router) SetPushMemory(bytes int64) { r.pushMemory = bytes }

// pushMemory is the leader's account of the nodes' pushes.
type pushMemory struct {
	budget int64
	used   map[string]int64 // by the members' name, which is their node's
}

func (q *queue) pushes() bool { return q.Config.Target != nil && q.Config.Target.Push != "" }

// charge counts the event of a new lease. The node keeps it twice: decoded, and as the request's body.
func (l *lease) charge(eventBytes int) {
	if m := l.member; m.queue.pushes() && m.fetch == nil {
		l.memory = requestBytes + 2*int64(eventBytes)
		m.addMemory(l.memory)
	}
}

// refund undoes charge. A second call does nothing.
func (l *lease) refund() {
	if m := l.member; m != nil && m.memory > 0 {
		m.addMemory(-l.memory)
	}
	l.memory = 0
}

// refundAll is for a member that leaves.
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

// throttle withholds the credits of a member that has its share, or gives them back.
func (m *Member) throttle() {
	account := &m.dispatcher.pushMemory
	switch {
	case m.memory >= leastPushBytes && m.memory >= account.budget-account.used[m.name]:
		m.withheld += m.credits
		m.setCredits(0)
	case m.withheld > 0:
		m.setCredits(m.credits + m.withheld)
		m.withheld = 0
		if d := m.dispatcher; d.byGeneration[m.queue.Generation] == m.queue { // else the queue was removed
			d.enqueue(m.queue)
		}
	}
}
