package leader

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
	// Record is the event. It is valid only during the call of Join.Encode.
	Record     *log.Record
	Attempt    int // counted from 1
	Token      []byte
	Generation uint64
	Lease      int64 // the time that the member has for the delivery, in nanoseconds
	// RequestDeadline is in cluster time, in nanoseconds since 1970. It is 0 if the event is not a request.
	RequestDeadline int64
	// Last is true if the event becomes a dead letter when this attempt fails.
	Last bool
	// EffectKey is the part of the effect id after the subscription's name. If it is empty, the member builds that part
	// from the field Generation and the event's position. In that case, Generation may differ from
	// Subscription.Generation.
	EffectKey string
	// If the handler appends events without ids, their generated ids start with EventKey. If it is empty, EffectKey is
	// the prefix. All attempts of a retried request share one EffectKey, but each has its own EventKey.
	EventKey string
}

// Held identifies a delivery that a member is handling, by the event's position and the delivery's token.
type Held struct {
	Position event.Position
	Token    []byte
}

// Join holds the parameters with which a member joins a subscription.
type Join struct {
	Subscription string
	Name         string
	// Instance distinguishes processes that have the same Name, such as before and after a restart. It may be empty.
	Instance string
	// Version is the version of the subscription's definition that the member uses. The membership ends if the
	// subscription gets a newer version. 0 disables this check.
	Version uint32
	// Held lists the deliveries from an earlier connection that the member is still handling.
	Held []Held
	// Answers lists the types of unrecorded requests that the member answers. Such requests are not stored in the
	// journal.
	Answers []string
	// Encode appends an encoded delivery to the buffer that Member.Take returns. It must not block.
	Encode func(dst []byte, d *Delivery) []byte
}

// Member receives events of a subscription. Its methods may be called from any
// goroutine.
type Member struct {
	dispatcher *dispatcher
	name       string
	version    uint32
	// warnedOfID is true once the leader has logged that this member got a repeated request with a new effect id.
	warnedOfID  bool
	encode      func(dst []byte, d *Delivery) []byte
	ready       chan struct{}
	answers     map[string]bool // the types of in-memory (unrecorded) requests that the member answers
	fetch       *fetch          // set only for the temporary member of a Fetch call
	streams     forward.Streams // the streams whose requests a link's member forwards
	cluster     event.Epoch     // the cluster to which a link's member forwards requests
	program     uint64          // identifies the member's program across reconnects; see programOf
	joinedAfter int64           // the time of a filter change just before the join, or 0; see unseenChange
	hasInstance bool            // true if Join.Instance was set, so that a restarted program gets a new id

	// dispatcher.mu guards the next four fields. Lock it before Member.mu.
	queue    *queue
	credits  int
	memory   int64 // the bytes that the member's pushes use; see pushMemory
	withheld int   // how many deliveries the member asked for, but does not get until memory is free

	mu   sync.Mutex
	out  []byte
	lost []Held
	err  error
}

// Join adds a member to a subscription. Errors are *event.Error with the code not_leader or not_found, or with the code
// unavailable while a new leader is still loading.
func (r *Leader) Join(j Join) (*Member, error) {
	d, err := r.leader()
	if err != nil {
		return nil, err
	}
	defer d.mu.Unlock()
	return d.join(j, programOf(&j))
}

func (d *dispatcher) join(j Join, program uint64) (*Member, error) {
	m := &Member{dispatcher: d, name: j.Name, version: j.Version, encode: j.Encode, ready: make(chan struct{}, 1)}
	q := d.subs.queues[j.Subscription]
	if q == nil {
		return nil, d.subs.notFound(j.Subscription)
	}
	if err := m.superseded(q); err != nil {
		return nil, err
	}
	change, err := d.filters.unseenChange(q)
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
	d.ids.chooseForm(q)
	d.subs.enqueue(q)
	return m, nil
}

// leader returns the dispatcher with its mu locked. The caller must unlock it. Errors are *event.Error with the code
// not_leader, or with the code unavailable while a new leader is still loading.
func (r *Leader) leader() (*dispatcher, error) {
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

// superseded returns an error if the subscription's definition is newer than the member's version.
func (m *Member) superseded(q *queue) error {
	if m.version != 0 && m.version < q.Config.Version {
		return event.Errorf(event.CodeExists, "subscription %q has version %d of its definition, which is newer than the member's, %d",
			q.Config.Name, q.Config.Version, m.version)
	}
	return nil
}

// maxCredits is how many deliveries a member may ask for at a time.
const maxCredits = 100_000

// AddCredits allows n more deliveries to the member.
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
	d.subs.enqueue(m.queue)
	return nil
}

func (m *Member) setCredits(n int) {
	m.queue.credits += n - m.credits
	m.credits = n
}

// here reports whether the member still belongs to its subscription.
func (m *Member) here() bool { return slices.Contains(m.queue.members, m) }

// GiveBack returns deliveries to the queue without counting an attempt.
func (m *Member) GiveBack(held []Held) {
	d := m.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, h := range held {
		m.giveBack(h)
	}
	d.subs.enqueue(m.queue)
}

func (m *Member) giveBack(h Held) {
	d := m.dispatcher
	if a := d.unrecorded.heldBy(m, h); a != nil {
		d.unrecorded.askAgain(a, "")
	} else if it := m.queue.leasedBy(m, h); it != nil {
		d.subs.ready(m.queue, it)
	} else if l, ok := m.queue.claims[h.Position]; ok && l.member == m {
		delete(m.queue.claims, h.Position)
	}
}

// Leave ends the membership. If graceful is true, the member's events go to other members without counting an
// attempt. Otherwise the member has a short time to reconnect and resume them.
func (m *Member) Leave(graceful bool) {
	m.dispatcher.mu.Lock()
	defer m.dispatcher.mu.Unlock()
	m.leave(graceful)
}

func (m *Member) leave(graceful bool) {
	d, q := m.dispatcher, m.queue
	d.unrecorded.askOthers(m, graceful)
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

// unlist removes the member from its subscription. The events that it is handling stay reserved for it.
func (m *Member) unlist() {
	m.refundAll()
	m.queue.members = slices.DeleteFunc(m.queue.members, func(other *Member) bool { return other == m })
	m.setCredits(0)
}

// Ready returns a channel that receives a value when Take has something to return.
func (m *Member) Ready() <-chan struct{} { return m.ready }

// Take returns the deliveries that were encoded since the last call, and the events that the member must stop handling.
// The caller passes a spare buffer, into which the next deliveries are encoded. An error means that the membership has
// ended.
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
		m.dispatcher.fetches.fetched(m, size)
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

// loseAll tells the member to stop handling all events that it got from q.
func (m *Member) loseAll(q *queue) {
	for p, it := range q.open {
		if it.state == stateLeased && it.lease.member == m {
			m.lose(Held{p, m.dispatcher.tokens.encodeToken(q.tokenOf(it))})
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
