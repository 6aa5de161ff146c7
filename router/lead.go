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
	// How long a new leader waits for members to show their deliveries from the leader
	// before, and how long a member whose stream broke has to come back.
	adoptionTime = 2 * time.Second
	// How often leases are looked at, and cursors of scans without a match written.
	leaseTick      = 100 * time.Millisecond
	checkpointTick = 5 * time.Second
	// The longest wait while there is no subscription: the cluster's time may jump.
	restTick = time.Second
	// At most so many matching events, and events looked at, are read of a subscription's
	// backlog before the others have their turn.
	batchEvents = 256
	batchLooked = 4096
	// The live queues are fed so many new positions at a time.
	batchFed = 512
	// A batch of either kind also ends when the conditions of subscriptions have examined so many bytes.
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
	// changing: views may show a change of a subscription whose note has not come yet.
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

// StateMachine returns the machine, with the parts that the leader has in it.
func (r *Router) StateMachine() core.StateMachine {
	s := r.Machine.StateMachine()
	s.Foresee, s.Observe, s.Admits, s.Admit = r.foresee, r.observe, r.admits, r.admit
	s.Opened = func(*core.View) error {
		r.tellTargets() // a node starts its targets at the first token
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

// dispatcher hands the events of all subscriptions out, on the leader. One goroutine
// (run) reads the journal, matches and hands out; members come, settle and go by
// other goroutines, under mu.
type dispatcher struct {
	node   Node
	logger *slog.Logger
	counts *counts
	inbox  inbox

	// Set once, before the first member.
	term   uint64
	loaded atomic.Bool
	// start is the journal's last position when this node began to lead: events at or
	// below it may have been handed out before.
	start event.Position

	mu     sync.Mutex
	closed bool
	queues map[string]*queue
	// byGeneration finds the queue of a note.
	byGeneration map[uint64]*queue
	matcher      matcher
	// live is up to where the queues that are live have been given all that matches.
	live       event.Position
	liveQueues int
	// work are the queues that may have something to hand out.
	work []*queue
	// effectKeys is nil below feature.DeliveryIDs.
	effectKeys *effectKeys
	// leases counts those that were given, for their tokens.
	leases uint32
	// unwritten are the queues whose cursors are to be written, some at each tick.
	unwritten  []*queue
	answering  answering
	questions  questions
	aside      map[event.Position]aside
	fetches    fetches
	pushMemory pushMemory
	// questionsFirst belongs to the dispatcher's goroutine.
	questionsFirst bool
	// changes are the old filters of queues, the oldest first. counting are the queues whose counts may be
	// behind. Both belong to the dispatcher's goroutine.
	changes  map[*queue][]*filterChange
	counting []*queue
	// retries are run at the next tick.
	retries []func()
	// garbage: there may be rows to sweep; sweeping: one of its operations is on its way.
	garbage, sweeping bool
	// looked is the last pin that releaseHeld has judged; releasing is how many of its
	// operations are on their way.
	looked    core.Pin
	releasing int
	// unlooked are the queues whose dead letters are to be counted; forgetting: so many
	// operations that delete some are on their way. keepGone is maxGone, but in tests.
	unlooked   []*queue
	forgetting int
	keepGone   int
	// watches are the callers that wait until a subscription has handled a position.
	watches []*watch
	// In cluster time.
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
		// Taken before the step, so that no later entry is missed.
		applied := d.node.Applied()
		busy, err := d.step(d.inbox.take())
		if err != nil {
			return err
		}
		if !busy {
			d.wait(ctx, applied)
		} else if d.inbox.changing.Load() {
			runtime.Gosched() // only the goroutine that applies can end this
		}
	}
	return nil
}

// step does a piece of the work, so that members have their turn, and reports whether
// there is more.
func (d *dispatcher) step(notes []any) (busy bool, err error) {
	if err := d.note(notes); err != nil {
		return false, err
	}
	if err := d.tick(); err != nil {
		return false, err
	}
	// Credits go to requests first at every other step, so that neither they nor events starve.
	if d.questionsFirst = !d.questionsFirst; d.questionsFirst {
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
			most, due = restTick, d.nextCheckpoint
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
		d.tickQuestions(now)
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
		d.judgeChanges(now)
		d.unwritten = slices.AppendSeq(d.unwritten[:0], maps.Values(d.queues))
		if err := d.judge(now); err != nil {
			return err
		}
		if err := d.judgeHeld(now); err != nil {
			return err
		}
		d.checkpoint() // first, so that no subscription releases events that it does not need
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
	d.questions.close()
	for _, w := range d.watches {
		close(w.over)
	}
	d.watches = nil
	d.node.ClearAlarms(heldAlarm, nil)
	d.node.ClearAlarms(changedAlarm, nil)
	d.node.ClearAlarms(filterAlarm, nil)
	d.node.ClearAlarms(stuckAlarm, nil) // the next leader looks for itself
}
