package consumer

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/sending"
	"github.com/edri-io/edri/client/internal/tunnelstream"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/managers"
)

// member is the state of one Consume call, which receives the events of a subscription. The member reports each
// handler's result to the cluster in a settlement, such as an acknowledgement. A delivery has these states:
//
//	            a goroutine                     the result
//	delivered ─────────────▶ running ─▶ settled ──────────▶ gone
//	    │ (waits for one)       │          ▲ │ no result: written again
//	    └─ ending: given back   │          └─┘
//	                            └─ lost, or delivered again: gone
//
// A credit allows the leader to send one more delivery. Running deliveries, waiting deliveries and unused credits add
// up to at most Concurrency. If unconfirmed settlements are counted too, the limit is twice as high. So the member
// can send a new credit together with a settlement, without waiting for that settlement's commit.
type member struct {
	// The gate lets a host process hold back new handler calls. It is nil unless the handlers are written in another
	// language.
	gate *foreign.Gate

	cluster      *nodes.Cluster
	tunnels      *tunnelstream.Stream
	subscription string
	consumer     managers.Consumer
	asked        context.Context // the context of Consume; after it ends, no new handler starts
	life         context.Context // outlives that context, until the handlers' results are reported
	base         context.Context // the parent of all handlers' contexts
	stopHandles  context.CancelCauseFunc
	handles      sync.WaitGroup
	// These fields hold the epoch to which the member's deliveries belong, and whether the cluster has moved to another
	// epoch since. The epoch is zero before the first stream. Only the goroutine of member.run uses the fields.
	epoch event.Epoch
	moved bool
	// wake tells the goroutine that sends on the stream to check for new work.
	wake chan struct{}
	nodes.Patience

	mu sync.Mutex
	// held has the deliveries that the leader has currently assigned to this member, by event position.
	held map[event.Position]*delivery
	// waiting has the deliveries that wait for a free handler goroutine, oldest first. Deliveries wait only if a
	// handler still runs for an event that the leader has taken away from this member.
	waiting []*delivery
	busy    int                  // the number of goroutines that are running a handler
	idle    []*worker            // handler goroutines without a delivery; member.renew stops them
	workers map[*worker]struct{} // the handler goroutines that handles counts
	// These fields track the handler results (settlements) that the cluster has not confirmed. The map has all of them,
	// by settlement id. The slices list the results to send now (out), and the results to resend after a pause (again).
	unanswered map[uint64]*delivery
	out, again []*delivery
	setbacks   timing.Backoff // the pause before a resend; grows until a settlement gets its result
	lastID     uint64
	credits    int // how many more deliveries the leader may send on this stream
	extend     []*delivery
	giveBack   []*delivery
	ending     bool
	late       bool // the shutdown grace period is over, so a handler's failure does not count as an attempt
}

// delivery is an event that the leader has sent to this member for handling. The member's mu guards the fields,
// unless a field says otherwise.
type delivery struct {
	// The mutex does not guard this field. Only its Lease changes, and never after the handler has received the
	// delivery.
	managers.Delivery
	// The mutex does not guard these contexts. The second one is passed to the handler, and has the handler's deadline.
	ctx, limited lazyContext
	token        []byte
	space        [32]byte    // backing array of token, which saves an allocation
	epoch        event.Epoch // of the cluster that has delivered the event
	span         spans.Span  // the handler's tracing span, or nil

	lease   time.Duration
	renewed time.Time // when the lease on the event was granted or last extended
	overdue time.Time // when the handler times out; zero if not known yet
	noticed time.Time // when the member first saw that the handler is overdue
	gone    bool      // the event was taken away from this member, or delivered again
	id      uint64    // id of the settlement, which reports the handler's result; 0 until there is one
	verb    managers.Verb
	reason  string
	delay   time.Duration
	effects []byte // the handler's effects, as encoded operations
	sends   int    // how often the handler's result was sent to the cluster
	taken   bool   // a handler has attached to the event's tunnel, which completed the delivery
	refused bool   // the handler's result was refused, so the member asks for redelivery instead

	// These fields belong to conflict.go. The mutex does not guard them.
	firstBegan time.Time     // when the handler was first called for this attempt
	pause      time.Duration // how long to wait before the handler is called again; 0 for the first call
}

func newMember(c *nodes.Cluster, tunnels *tunnelstream.Stream, asked, life context.Context, subscription string, k managers.Consumer) *member {
	m := &member{
		setbacks: timing.Backoff{First: againPause, Max: longestPause},
		cluster:  c, tunnels: tunnels, subscription: subscription, consumer: k, asked: asked, life: life, epoch: k.Epoch,
		gate:       foreign.GateOf(asked),
		wake:       make(chan struct{}, 1),
		held:       make(map[event.Position]*delivery),
		unanswered: make(map[uint64]*delivery),
		workers:    make(map[*worker]struct{}),
		Patience:   c.NewPatience(),
	}
	m.base, m.stopHandles = context.WithCancelCause(life)
	return m
}

// end stops the member from beginning further deliveries.
func (m *member) end() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.endLocked()
}

func (m *member) endLocked() {
	m.ending = true
	for len(m.waiting) > 0 {
		m.giveBackLocked(m.waiting[0])
	}
	m.endIdleLocked()
	wakeup.Send(m.wake)
}

// endingLocked reports whether the member is stopping. It also checks whether the context of Consume has ended. That
// happens a moment before member.end is called, and the member must request no deliveries in between.
func (m *member) endingLocked() bool { return m.ending || m.asked.Err() != nil }

func (m *member) giveBackLocked(d *delivery) {
	m.goneLocked(d, errEnding)
	m.giveBack = append(m.giveBack, d)
}

// goneLocked forgets a delivery that is no longer assigned to this member, and cancels its handler's context.
func (m *member) goneLocked(d *delivery, cause error) {
	if m.held[d.Position] == d {
		delete(m.held, d.Position)
	}
	if i := slices.Index(m.waiting, d); i >= 0 {
		m.waiting = slices.Delete(m.waiting, i, i+1)
	}
	d.gone = true
	d.ctx.cancel(cause)
}

// left reports whether the member's shutdown is complete: it holds no deliveries, has none to return, and the cluster
// has answered all handler results.
func (m *member) left() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.ending && len(m.held) == 0 && len(m.unanswered) == 0 && len(m.giveBack) == 0
}

// join appends the first frame of a new stream to dst. The frame says how many more deliveries the member accepts,
// and which deliveries it still holds. join also queues all unconfirmed handler results for resending.
func (m *member) join(dst []byte) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	dst = wire.AppendMember(dst, m.subscription, m.consumer.Member, m.consumer.Version)
	dst = wire.AppendMemberAnswers(dst, m.consumer.Answers)
	m.credits = 0
	dst = m.takeCreditsLocked(dst)
	for _, d := range m.held {
		dst = wire.AppendMemberHeld(dst, uint64(d.Position), d.token)
	}
	for _, d := range m.giveBack {
		dst = wire.AppendMemberHeld(dst, uint64(d.Position), d.token)
	}
	m.out, m.again = m.out[:0], m.again[:0]
	for _, d := range m.unanswered {
		m.out = append(m.out, d)
	}
	slices.SortFunc(m.out, func(a, b *delivery) int { return cmp.Compare(a.id, b.id) })
	m.extend = m.extend[:0]
	return dst
}

// take appends the member's unsent messages to dst: handler results, lease extensions, returned deliveries, and
// credits, which request more deliveries.
func (m *member) take(dst []byte) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := 0
	for ; n < len(m.out); n++ {
		d := m.out[n]
		if len(dst) > 0 && len(dst)+len(d.effects) > sending.MaxFrame {
			break
		}
		d.sends++
		s := wire.Settlement{
			ID: d.id, Position: uint64(d.Position), Token: d.token,
			Verb: uint64(d.verb), Reason: d.reason, Delay: -1, Effects: d.effects,
		}
		if d.verb == managers.Nak && d.delay > 0 {
			s.Delay = int64(d.delay)
		}
		dst = wire.AppendMemberSettlement(dst, &s)
	}
	m.out = slices.Delete(m.out, 0, n)
	for _, d := range m.extend {
		dst = wire.AppendMemberExtend(dst, uint64(d.Position), d.token)
	}
	for _, d := range m.giveBack {
		dst = wire.AppendMemberGiveBack(dst, uint64(d.Position), d.token)
	}
	clear(m.extend)
	clear(m.giveBack)
	m.extend, m.giveBack = m.extend[:0], m.giveBack[:0]
	return m.takeCreditsLocked(dst)
}

func (m *member) takeCreditsLocked(dst []byte) []byte {
	if m.endingLocked() {
		return dst
	}
	used := m.credits + m.busy + len(m.waiting)
	free := min(m.consumer.Concurrency-used, 2*m.consumer.Concurrency-used-len(m.unanswered))
	if free <= 0 {
		return dst
	}
	m.credits += free
	return wire.AppendMemberCredits(dst, uint32(free))
}

// writeAgain schedules another attempt for the handler results that the cluster could not commit. It is called when
// their backoff is over.
func (m *member) writeAgain() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, d := range m.again {
		if m.unanswered[d.id] == d {
			m.out = append(m.out, d)
		}
	}
	clear(m.again)
	m.again = m.again[:0]
	m.setbacks.Next()
}

// minLook is the shortest time between two checks for deliveries whose leases need an extension.
const minLook = 10 * time.Millisecond

// renew extends the leases that have used up half of their time, so that the leader does not redeliver those events.
// It also stops the idle handler goroutines. It returns the time until the next check, or 0 if no lease needs one.
func (m *member) renew(now time.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.endIdleLocked()
	look := time.Duration(0)
	for _, d := range m.held {
		if quarter := max(d.lease/4, minLook); look == 0 || quarter < look {
			look = quarter
		}
		if now.Sub(d.renewed) < d.lease/2 || d.id == 0 && !d.overdue.IsZero() && now.After(d.overdue) {
			continue
		}
		d.renewed = now
		m.extend = append(m.extend, d)
	}
	return look
}
