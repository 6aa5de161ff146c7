package router

import (
	"context"
	"log/slog"
	"maps"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/timers"
)

const (
	// adoptionTime is how long a new leader waits for members to present their deliveries from the previous leader. A
	// member whose stream broke has the same time to reconnect.
	adoptionTime = 2 * time.Second
	// leaseTick is how often the leader checks for expired leases. checkpointTick is how often it commits cursors
	// that have moved without a match.
	leaseTick      = 100 * time.Millisecond
	checkpointTick = 5 * time.Second
	// idleTick is the longest sleep while there are no subscriptions. The limit is needed because the cluster's time
	// may jump.
	idleTick = time.Second
	// A read of one subscription's backlog stops after batchEvents matches or batchLooked examined events, so that
	// other subscriptions get their turn.
	batchEvents = 256
	batchLooked = 4096
	// batchFed is how many new positions are read at a time for the queues that have caught up.
	batchFed = 512
	// batchExamined also ends both kinds of batch, once where conditions have examined this many bytes.
	batchExamined = 1 << 20
)

// Node is the part of a consensus.Node that the dispatcher uses.
type Node interface {
	Now() int64
	Applied() <-chan struct{}
	View() *core.View
	Enqueue(op uint32, body []byte, done func(*event.Error))
	// Alarm raises an alarm. ClearAlarms ends the alarms whose subjects begin with kind
	// and are not in keep.
	Alarm(subject, what string)
	ClearAlarms(kind string, keep []string)
}

// Router is the state machine of subscriptions and requests. On the leader it also hands
// events out to members.
type Router struct {
	*Machine
	logger  *slog.Logger
	leading atomic.Pointer[dispatcher] // nil while this node does not lead
	waiting waiting
	change  atomic.Pointer[forward.Change] // the next change of a subscription; nil: nobody waits for it
	counts  counts
	targets chan struct{} // see TargetsChanged
	// changing is true while views may show a subscription change whose note has not arrived yet.
	changing atomic.Bool

	pushMemory int64 // see SetPushMemory
}

// New returns a router whose timers are in t.
func New(t *timers.Table, logger *slog.Logger) *Router {
	return &Router{Machine: NewMachine(t), logger: logger, targets: make(chan struct{}, 1)}
}

// Lead hands out events until ctx ends. The leader runs it.
func (r *Router) Lead(ctx context.Context, node Node) error {
	d := newDispatcher(node, r.logger, &r.counts, &r.changing)
	if r.pushMemory > 0 {
		d.pushMemory.budget = r.pushMemory
	}
	r.leading.Store(d)
	defer func() {
		r.leading.Store(nil)
		d.close()
	}()
	return d.run(ctx)
}

// Leads reports whether Lead runs and has loaded the subscriptions.
func (r *Router) Leads() bool {
	d := r.leading.Load()
	return d != nil && d.loaded.Load()
}

// StateMachine returns the state machine, with the hooks that the leader's dispatcher needs.
func (r *Router) StateMachine() core.StateMachine {
	s := r.Machine.StateMachine()
	s.Foresee, s.Observe, s.Admits, s.Admit = r.foresee, r.observe, r.admits, r.admit
	s.Opened = func(*core.View) error {
		r.tellTargets() // A node starts its targets at the first notification.
		return nil
	}
	s.Replaced = func(*core.View) error {
		r.tellTargets()
		r.endChange(0)
		r.waiting.wakeAll()
		return nil
	}
	return s
}

func (r *Router) foresee(note any) {
	if _, ok := note.(noteSubscription); ok {
		r.changing.Store(true)
	}
}

func (r *Router) observe(index uint64, notes []any) {
	r.waiting.wake(notes)
	r.tellChange(notes)
	r.counts.observe(notes)
	if slices.ContainsFunc(notes, func(n any) bool { _, ok := n.(noteTarget); return ok }) {
		r.tellTargets()
	}
	if d := r.leading.Load(); d != nil {
		d.inbox.put(index, notes)
	} else {
		r.changing.Store(false)
	}
}

// dispatcher delivers the events of all subscriptions. It exists only on the leader. One goroutine (run) reads the
// journal, matches events and delivers them. Members join, settle and leave on other goroutines, which hold mu.
type dispatcher struct {
	node   Node
	logger *slog.Logger
	counts *counts
	inbox  inbox

	// These fields are set once, before the first member joins.
	term   uint64
	loaded atomic.Bool
	// start is the journal's last position when this node began to lead: events at or
	// below it may have been handed out before.
	start event.Position

	mu     sync.Mutex
	closed bool
	queues map[string]*queue
	// byGeneration indexes the queues by generation, which is how notes refer to them.
	byGeneration map[uint64]*queue
	matcher      matcher
	// live is the position up to which the live (caught-up) queues have received all matching events.
	live       event.Position
	liveQueues int
	// work are the queues that may have something to hand out.
	work []*queue
	// effectKeys is nil below feature.DeliveryIDs.
	effectKeys *effectKeys
	// leases counts the granted leases. Each lease's number goes into its token.
	leases uint32
	// unwritten are the queues whose cursors are to be written, some at each tick.
	unwritten  []*queue
	answering  answering
	unrecorded unrecordedRequests
	aside      map[event.Position]aside
	fetches    fetches
	pushMemory pushMemory
	// unrecordedFirst is true in the steps that serve unrecorded requests before events. Only the dispatcher's
	// goroutine uses it.
	unrecordedFirst bool
	// changes holds the replaced filters of each queue, oldest first. counting lists the queues that may have skipped
	// events left to count. Only the dispatcher's goroutine uses these fields.
	changes  map[*queue][]*filterChange
	counting []*queue
	// retries are run at the next tick.
	retries []func()
	// garbage is true if there may be rows to sweep. sweeping is true while a sweep operation is in flight.
	garbage, sweeping bool
	// looked is the last pin that releaseHeld has checked. releasing is the number of release operations in flight.
	looked    core.Pin
	releasing int
	// deadToCount lists the queues whose dead letters forgetDead has yet to count. forgetting is the number of forget
	// operations in flight. keepGone equals maxGone, except in tests.
	deadToCount []*queue
	forgetting  int
	keepGone    int
	// watches are the callers that wait until a subscription has handled a position.
	watches []*watch
	// These are the cluster times of the next lease check and the next checkpoint.
	nextLease, nextCheckpoint int64
}

func newDispatcher(node Node, logger *slog.Logger, counts *counts, changing *atomic.Bool) *dispatcher {
	return &dispatcher{
		node: node, logger: logger, counts: counts, inbox: inbox{wake: make(chan struct{}, 1), changing: changing},
		queues: map[string]*queue{}, byGeneration: map[uint64]*queue{}, aside: map[event.Position]aside{}, keepGone: maxGone,
		pushMemory: pushMemory{budget: defaultPushMemory, used: map[string]int64{}}, changes: map[*queue][]*filterChange{},
	}
}

// run is the dispatcher's goroutine.
func (d *dispatcher) run(ctx context.Context) error {
	if err := d.load(); err != nil {
		return err
	}
	for ctx.Err() == nil {
		// Get the channel before the step, so that no entry applied during the step is missed.
		applied := d.node.Applied()
		busy, err := d.step(d.inbox.take())
		if err != nil {
			return err
		}
		if !busy {
			d.wait(ctx, applied)
		} else if d.inbox.changing.Load() {
			runtime.Gosched() // Yield to the apply goroutine, which alone can clear the flag.
		}
	}
	return nil
}

// step does a limited amount of work, so that members can get the lock in between. It reports whether work remains.
func (d *dispatcher) step(notes []any) (busy bool, err error) {
	if err := d.note(notes); err != nil {
		return false, err
	}
	if err := d.tick(); err != nil {
		return false, err
	}
	// Unrecorded requests get the members' credits first in every second step, so that neither requests nor events
	// starve.
	if d.unrecordedFirst = !d.unrecordedFirst; d.unrecordedFirst {
		d.askMembers()
	}
	fed, err := d.feed()
	if err != nil {
		return false, err
	}
	served, err := d.serveAll()
	if err != nil {
		return false, err
	}
	counting, err := d.countSkipped()
	if err != nil {
		return false, err
	}
	d.askMembers()
	d.wakeWatches()
	closing := d.answerFetches()
	more, err := d.answerSome()
	return fed || served || counting || closing || more, err
}

// wait returns when there may be something to do.
func (d *dispatcher) wait(ctx context.Context, applied <-chan struct{}) {
	d.mu.Lock()
	most, due := leaseTick, min(d.nextLease, d.nextCheckpoint)
	if len(d.queues) == 0 {
		applied = nil // no subscription wants new events
		if len(d.retries) == 0 && !d.garbage {
			most, due = idleTick, d.nextCheckpoint
		}
	}
	next := time.Duration(due - d.node.Now())
	d.mu.Unlock()
	timer := time.NewTimer(max(min(next, most), time.Millisecond))
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-applied:
	case <-d.inbox.wake:
	case <-timer.C:
	}
}

// tick does the periodic work, by the cluster's time. Its errors come from reading the state.
func (d *dispatcher) tick() error {
	now := d.node.Now()
	d.mu.Lock()
	defer d.mu.Unlock()
	if now >= d.nextLease {
		d.nextLease = now + int64(leaseTick)
		retries := d.retries
		d.retries = nil
		for _, do := range retries {
			do()
		}
		for _, q := range d.queues {
			d.tickQueue(q, now)
		}
		d.tickUnrecorded(now)
		d.tickAside(now)
		d.tickChanges(now)
		d.saveFindings(now)
		d.checkpoint()
		if err := d.sweep(); err != nil {
			return err
		}
	}
	if now >= d.nextCheckpoint {
		d.nextCheckpoint = now + int64(checkpointTick)
		d.answering.lookAtAll()
		d.tickIDs(now)
		d.checkFilterChanges(now)
		d.unwritten = slices.AppendSeq(d.unwritten[:0], maps.Values(d.queues))
		if err := d.checkStuck(now); err != nil {
			return err
		}
		if err := d.checkHeldBack(now); err != nil {
			return err
		}
		// Move the cursors first, so that no subscription reports the loss of events that it does not need.
		d.checkpoint()
		if err := d.releaseHeld(now); err != nil {
			return err
		}
		return d.forgetDead()
	}
	return nil
}

// close ends all members.
func (d *dispatcher) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	for _, q := range d.queues {
		for _, m := range q.members {
			m.end(event.Errorf(event.CodeNotLeader, "this node no longer leads"))
		}
	}
	d.unrecorded.close()
	for _, w := range d.watches {
		close(w.over)
	}
	d.watches = nil
	d.node.ClearAlarms(heldAlarm, nil)
	d.node.ClearAlarms(changedAlarm, nil)
	d.node.ClearAlarms(filterAlarm, nil)
	d.node.ClearAlarms(stuckAlarm, nil) // The next leader raises its own alarms.
}
