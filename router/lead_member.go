package router

import (
	"slices"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/log"
)

// Delivery is an event on its way to a member.
type Delivery struct {
	// Record is valid while Join.Encode runs.
	Record     *log.Record
	Attempt    int // from 1
	Token      []byte
	Generation uint64
	Lease      int64 // nanoseconds
	// RequestDeadline is by the cluster's time, in nanoseconds since 1970; 0: it is
	// no request.
	RequestDeadline int64
	// Last: after a failure of this attempt the event is a dead letter.
	Last bool
	// EffectKey follows the subscription's name in the effect id. If it is empty, Generation and the
	// position do. Generation may then differ from the subscription's.
	EffectKey string
	// EventKey begins the default ids of the handler's events; empty: EffectKey does. All requests of one
	// call have one EffectKey, but each has its own EventKey.
	EventKey string
}

// Held is an event that a member has, with the token of its delivery.
type Held struct {
	Position event.Position
	Token    []byte
}

// Join is how a member comes.
type Join struct {
	Subscription string
	Name         string
	// Instance tells the starts of a program with one name apart. It may be empty.
	Instance string
	// Version of the definition that it runs; 0: of none. It is a member only while the
	// subscription's is not newer.
	Version uint32
	// Held are the events of an earlier connection that it goes on with.
	Held []Held
	// Answers are the types of requests that it answers though they are not recorded.
	Answers []string
	// ComputesIDs says that the member makes effect ids of generation and position, and reads no EffectKey.
	ComputesIDs bool
	// Encode appends a delivery to the frame that Take returns. It must not block.
	Encode func(dst []byte, d *Delivery) []byte
}

// Member receives events of a subscription. Its methods may be called from any
// goroutine.
type Member struct {
	dispatcher  *dispatcher
	name        string
	version     uint32
	computesIDs bool
	encode      func(dst []byte, d *Delivery) []byte
	ready       chan struct{}
	answers     map[string]bool // types of requests that are not recorded
	fetch       *fetch          // nil: it has a stream
	streams     forward.Streams // whose requests it forwards
	cluster     event.Epoch     // to which it takes requests, if its queue forwards them
	program     uint64          // see programOf
	joinedAfter int64           // see unseenChange
	hasInstance bool            // so its program gets another number at a restart

	// Guarded by the dispatcher's mu, which is locked before mu.
	queue    *queue
	credits  int
	memory   int64 // bytes of its pushes, see pushMemory
	withheld int   // credits that wait for memory

	mu   sync.Mutex
	out  []byte
	lost []Held
	err  error
}

// Join makes a member. Errors are *event.Error: not_leader, not_found, and
// unavailable while the leader begins.
func (r *Router) Join(j Join) (*Member, error) {
	d, err := r.leader()
	if err != nil {
		return nil, err
	}
	defer d.mu.Unlock()
	return d.join(j, programOf(&j))
}

func (d *dispatcher) join(j Join, program uint64) (*Member, error) {
	m := &Member{dispatcher: d, name: j.Name, version: j.Version, computesIDs: j.ComputesIDs, encode: j.Encode, ready: make(chan struct{}, 1)}
	q := d.queues[j.Subscription]
	if q == nil {
		return nil, d.notFound(j.Subscription)
	}
	if err := m.superseded(q); err != nil {
		return nil, err
	}
	change, err := d.unseenChange(q)
	if err != nil {
		return nil, err
	}
	m.queue, m.program, m.joinedAfter = q, program, change
	m.hasInstance = j.Instance != ""
	if change == 0 {
		q.lastJoin = d.node.Now()
	}
	q.members = append(q.members, m)
	if q.Linked {
		m.cluster, j.Answers = forward.ClusterOf(j.Name), nil
		m.streams = forward.StreamsOf(j.Name)
	}
	m.answers = make(map[string]bool, len(j.Answers))
	for _, typ := range j.Answers {
		m.answers[typ] = true
	}
	for _, h := range j.Held {
		if !d.adopt(q, m, h) {
			m.lose(h)
		}
	}
	d.chooseForm(q)
	d.enqueue(q)
	return m, nil
}

// leader returns the dispatcher, whose mu the caller unlocks. Errors are *event.Error:
// not_leader, and unavailable while the leader begins.
func (r *Router) leader() (*dispatcher, error) {
	d := r.leading.Load()
	if d == nil {
		return nil, event.Errorf(event.CodeNotLeader, "this node does not lead")
	}
	d.mu.Lock()
	switch {
	case d.closed:
		d.mu.Unlock()
		return nil, event.Errorf(event.CodeNotLeader, "this node no longer leads")
	case !d.loaded.Load():
		d.mu.Unlock()
		return nil, event.Errorf(event.CodeUnavailable, "the leader begins; ask it again")
	}
	return d, nil
}

// superseded returns why the member may not be one of this queue any more.
func (m *Member) superseded(q *queue) error {
	if m.version != 0 && m.version < q.Config.Version {
		return event.Errorf(event.CodeExists, "subscription %q has version %d of its definition, which is newer than the member's, %d",
			q.Config.Name, q.Config.Version, m.version)
	}
	return nil
}

func noSubscription(name string) *event.Error {
	return event.Errorf(event.CodeNotFound, "subscription %q does not exist", name)
}

// maxCredits is how many deliveries a member may ask for at a time.
const maxCredits = 100_000

// AddCredits lets so many more deliveries come.
func (m *Member) AddCredits(n int) error {
	d := m.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	if n < 0 || n > maxCredits-m.credits-m.withheld {
		return event.Errorf(event.CodeInvalid, "%d credits and %d more: at most %d", m.credits, n, maxCredits)
	}
	if !m.here() {
		return nil
	}
	m.setCredits(m.credits + n)
	m.throttle()
	d.enqueue(m.queue)
	return nil
}

func (m *Member) setCredits(n int) {
	m.queue.credits += n - m.credits
	m.credits = n
}

// here reports whether the member has not left.
func (m *Member) here() bool { return slices.Contains(m.queue.members, m) }

// Extend lets leases last for a whole ack_wait from now. Take reports those that are not the
// member's any more as lost.
func (m *Member) Extend(held []Held) {
	d := m.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	until := d.node.Now() + int64(m.queue.Config.AckWait)
	for _, h := range held {
		if a := d.questions.heldBy(m, h); a != nil {
			a.until = until
		} else if it := m.queue.leasedBy(m, h); it != nil {
			it.lease.until = until
		} else if _, claimed := m.queue.claims[h.Position]; !claimed {
			m.lose(h)
		}
	}
}

// GiveBack gives deliveries to others, uncounted.
func (m *Member) GiveBack(held []Held) {
	d := m.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, h := range held {
		m.giveBack(h)
	}
	d.enqueue(m.queue)
}

func (m *Member) giveBack(h Held) {
	d := m.dispatcher
	if a := d.questions.heldBy(m, h); a != nil {
		d.askAgain(a, "")
	} else if it := m.queue.leasedBy(m, h); it != nil {
		d.ready(m.queue, it)
	} else if l, ok := m.queue.claims[h.Position]; ok && l.member == m {
		delete(m.queue.claims, h.Position)
	}
}

// Leave ends the membership. If it is graceful, the member's events go to others, uncounted;
// else it may come back for them, for a while.
func (m *Member) Leave(graceful bool) {
	m.dispatcher.mu.Lock()
	defer m.dispatcher.mu.Unlock()
	m.leave(graceful)
}

func (m *Member) leave(graceful bool) {
	d, q := m.dispatcher, m.queue
	d.askOthers(m, graceful)
	m.refundAll()
	if !m.here() {
		return
	}
	m.unlist()
	for p, l := range q.claims {
		if l.member == m {
			delete(q.claims, p)
		}
	}
	if graceful {
		d.release(q, m)
	} else {
		d.orphan(q, m)
		q.noteAbsent(m)
	}
}

// unlist takes the member out of its queue. Its leases stay.
func (m *Member) unlist() {
	m.refundAll()
	m.queue.members = slices.DeleteFunc(m.queue.members, func(other *Member) bool { return other == m })
	m.setCredits(0)
}

// Ready has a token when there is something to take.
func (m *Member) Ready() <-chan struct{} { return m.ready }

// Take returns the deliveries that were encoded since the last call, and the events that
// the member lost. spare is memory for the next ones. An error is the membership's end.
func (m *Member) Take(spare []byte) (deliveries []byte, lost []Held, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	deliveries, lost = m.out, m.lost
	m.out, m.lost = spare, nil
	return deliveries, lost, m.err
}

func (m *Member) deliver(d *Delivery) {
	if spans.On() {
		m.dispatcher.traceDelivery(m.queue.Config.Name, d)
	}
	m.mu.Lock()
	m.out = m.encode(m.out, d)
	size := len(m.out)
	m.mu.Unlock()
	if m.fetch != nil {
		m.dispatcher.fetched(m, size)
		return
	}
	wakeup.Send(m.ready)
}

func (m *Member) lose(h Held) {
	m.mu.Lock()
	m.lost = append(m.lost, h)
	m.mu.Unlock()
	wakeup.Send(m.ready)
}

// loseAll tells the member that it has nothing of a queue any more.
func (m *Member) loseAll(q *queue) {
	for p, it := range q.open {
		if it.state == stateLeased && it.lease.member == m {
			m.lose(Held{p, m.dispatcher.encodeToken(q.tokenOf(it))})
			it.lease.refund()
		}
	}
}

func (m *Member) ended() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.err != nil
}

func (m *Member) end(err error) {
	m.mu.Lock()
	m.err = err
	m.mu.Unlock()
	wakeup.Send(m.ready)
}
