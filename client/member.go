package client

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/managers"
)

// member is a Consume's part in its subscription.
//
//	            a goroutine                     the result
//	delivered ─────────────▶ running ─▶ settled ──────────▶ gone
//	    │ (waits for one)       │          ▲ │ no result: written again
//	    └─ ending: given back   │          └─┘
//	                            └─ lost, or delivered again: gone
//
// Running and waiting deliveries and open credits are together at most Concurrency; with
// settlements that have no result, twice that. So a settlement's frame carries the credit
// for the next delivery, which need not wait for the commit.
type member struct {
	gate *foreign.Gate // nil unless a host runs the member for a worker in another language

	client       *Client
	subscription string
	consumer     managers.Consumer
	asked        context.Context // of Consume: when it ends, nothing more begins
	life         context.Context // until its deliveries are settled
	base         context.Context // of all handles
	stopHandles  context.CancelCauseFunc
	handles      sync.WaitGroup
	// epoch is the cluster's epoch for the member's deliveries, or zero before the first stream. moved means
	// that the cluster now has another epoch. Both fields belong to run.
	epoch event.Epoch
	moved bool
	// wake has a token when the stream's sender should look.
	wake chan struct{}
	patience

	mu sync.Mutex
	// held are the deliveries that are this member's, by position.
	held map[event.Position]*delivery
	// waiting has the deliveries that are held and not begun, oldest first. It is empty unless
	// a handle goes on although its delivery is gone.
	waiting []*delivery
	busy    int      // workers that have a delivery
	idle    []worker // the other workers; renew ends them
	// unanswered has the settlements without a result, by id. The settlements in out are sent now, and the
	// settlements in again after a pause.
	unanswered map[uint64]*delivery
	out, again []*delivery
	setbacks   timing.Backoff // grows while settlements are written again, since the last result
	lastID     uint64
	credits    int // out on this stream
	extend     []*delivery
	giveBack   []*delivery
	ending     bool
	late       bool // Grace is over: a handle that fails had not enough time
}

// delivery is an event that the member holds or has held. The member's mu guards the fields, unless a
// field says otherwise.
type delivery struct {
	managers.Delivery             // not under mu; Lease alone changes, and not once it is handed out
	ctx, limited      lazyContext // not under mu; limited is the handle's, with its deadline
	token             []byte
	space             [32]byte   // of token
	span              spans.Span // of its handle; nil: none

	lease   time.Duration
	renewed time.Time // when the lease began last
	overdue time.Time // when its handle's time is over; zero: not known yet
	gone    bool      // it is another's, or a later attempt has come
	id      uint64    // of the settlement; 0: not settled
	verb    managers.Verb
	reason  string
	delay   time.Duration
	effects []byte // encoded
	sends   int    // how often the settlement was written
	taken   bool   // a tunnel has taken it over, which settled it
	refused bool   // its first settlement was; now it is to come again
}

func newMember(c *Client, asked, life context.Context, subscription string, k managers.Consumer) *member {
	m := &member{
		setbacks: timing.Backoff{First: againPause, Max: longestPause},
		client:   c, subscription: subscription, consumer: k, asked: asked, life: life, epoch: k.Epoch,
		gate:       foreign.GateOf(asked),
		wake:       make(chan struct{}, 1),
		held:       make(map[event.Position]*delivery),
		unanswered: make(map[uint64]*delivery),
		patience:   patience{first: &c.silenceAfter},
	}
	m.base, m.stopHandles = context.WithCancelCause(life)
	return m
}

// end stops the member from beginning further deliveries.
func (m *member) end() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ending = true
	for len(m.waiting) > 0 {
		m.giveBackLocked(m.waiting[0])
	}
	m.endIdleLocked()
	wakeup.Send(m.wake)
}

// endingLocked reports whether the member is stopping. It also checks asked, so that no credit is sent in
// the moment before end is called.
func (m *member) endingLocked() bool { return m.ending || m.asked.Err() != nil }

func (m *member) giveBackLocked(d *delivery) {
	m.goneLocked(d, errEnding)
	m.giveBack = append(m.giveBack, d)
}

// goneLocked drops a delivery that the member has lost.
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

// left reports whether the member has ended and owes nothing.
func (m *member) left() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.ending && len(m.held) == 0 && len(m.unanswered) == 0 && len(m.giveBack) == 0
}

// join appends the first frame of a stream: the member's credits and held deliveries. All
// settlements without a result are to be written again.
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

// take appends to dst the pending settlements, extensions, returned deliveries and
// credits, if any.
func (m *member) take(dst []byte) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := 0
	for ; n < len(m.out); n++ {
		d := m.out[n]
		if len(dst) > 0 && len(dst)+len(d.effects) > maxFrame {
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

// writeAgain queues the failed settlements for sending, after their pause.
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

// minLook is the least time between two checks of the leases.
const minLook = 10 * time.Millisecond

// renew extends the leases that have used up half of their time, and ends the idle workers. It returns the
// time until the next check, or 0 if no lease needs one.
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
