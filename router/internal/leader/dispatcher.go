package leader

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
	"github.com/edri-io/edri/router/internal/effectid"
)

const (
	// adoptionTime is how long a new leader waits for members to reconnect and report the events that they are still
	// handling. A member whose connection broke has the same time to reconnect.
	adoptionTime = 2 * time.Second
	// leaseTick is how often the leader checks for deliveries that have timed out. checkpointTick is how often it saves
	// the cursors of subscriptions that have scanned further without finding a matching event.
	leaseTick      = 100 * time.Millisecond
	checkpointTick = 5 * time.Second
	// idleTick is the dispatcher's longest sleep while there are no subscriptions. The limit is needed because the
	// cluster's time may jump.
	idleTick = time.Second
	// A read of one subscription's backlog stops after batchEvents matches or batchLooked examined events, so that
	// other subscriptions get their turn.
	batchEvents = 256
	batchLooked = 4096
	// batchFed is how many new events the leader reads at a time for the subscriptions that have caught up.
	batchFed = 512
	// batchExamined ends a read of the journal early, once the subscriptions' `where` conditions have examined this
	// many bytes. It applies to backlogs and to new events.
	batchExamined = 1 << 20
)

// Node is the part of a consensus.Node that the dispatcher uses.
type Node interface {
	Now() int64
	Applied() <-chan struct{}
	View() *core.View
	Enqueue(op uint32, body []byte, done func(*event.Error))
	// Alarm raises an alarm. ClearAlarms ends the alarms whose subjects start with the given prefix (kind), except for
	// the listed subjects (keep).
	Alarm(subject, what string)
	ClearAlarms(kind string, keep []string)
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
	// start is the journal's last position when this node became leader. An earlier leader may have delivered the
	// events up to it.
	start event.Position

	mu     sync.Mutex
	closed bool
	queues map[string]*queue
	// byGeneration finds a subscription by its generation, a unique number that changes at each seek. The state
	// machine's notifications identify subscriptions by this number.
	byGeneration map[uint64]*queue
	matcher      matcher
	// Subscriptions that have caught up with the journal share this position. They have received all matching events up
	// to it.
	live       event.Position
	liveQueues int
	// work lists the subscriptions that may have events to deliver.
	work []*queue
	// effectKeys computes effect ids.
	effectKeys *effectid.Keys
	// This counter numbers the leader's deliveries. The number goes into the token that identifies a delivery.
	leases uint32
	// These subscriptions have cursors that are not committed yet. Each tick commits some of the cursors.
	unwritten  []*queue
	answering  answering
	unrecorded unrecordedRequests
	aside      map[event.Position]aside
	fetches    fetches
	pushMemory pushMemory
	// unrecordedFirst is true if the current pass of the dispatcher's loop serves in-memory (unrecorded) requests
	// before journal events. Only the dispatcher's goroutine uses it.
	unrecordedFirst bool
	// These fields track the events that are skipped after a filter change. The map has each subscription's replaced
	// filters, oldest first. The list has the subscriptions whose skipped events may not all be counted yet. Only the
	// dispatcher's goroutine uses them.
	changes  map[*queue][]*filterChange
	counting []*queue
	// These functions retry failed operations. The dispatcher calls them at its next periodic tick.
	retries []func()
	// garbage is true if seeks or deleted subscriptions may have left rows to delete. sweeping is true while an
	// operation that deletes such rows is in flight.
	garbage, sweeping bool
	// The method releaseHeld scans the pins, which are rows that keep retention from deleting events. These fields hold
	// the last pin that it checked, and the number of its operations that are still in flight.
	looked    core.Pin
	releasing int
	// The method forgetDead deletes surplus dead letters. These fields hold the subscriptions that it has yet to check,
	// the number of its operations in flight, and how many dead letters it keeps (maxGone, except in tests).
	deadToCount []*queue
	forgetting  int
	keepGone    int
	// watches are the callers that wait until a subscription has handled a position.
	watches []*watch
	// These are the cluster times at which the leader next checks for timed-out deliveries, and next saves cursors.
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
		// Get the channel before calling d.step, so that a Raft entry that is applied meanwhile still wakes this loop.
		applied := d.node.Applied()
		busy, err := d.step(d.inbox.take())
		if err != nil {
			return err
		}
		if !busy {
			d.wait(ctx, applied)
		} else if d.inbox.changing.Load() {
			runtime.Gosched() // Yield to the goroutine that applies Raft entries, because only it can clear the flag.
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
	// In-memory (unrecorded) requests and journal events compete for the members' capacity. They take turns at going
	// first, so that neither kind starves.
	d.unrecordedFirst = !d.unrecordedFirst
	if d.unrecordedFirst {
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

// wait blocks until the dispatcher may have new work.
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

// tick does the periodic work that is due by the cluster's clock. It fails only if the state cannot be read.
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
		d.clearRepeated(now)
		d.checkFilterChanges(now)
		d.unwritten = slices.AppendSeq(d.unwritten[:0], maps.Values(d.queues))
		if err := d.checkStuck(now); err != nil {
			return err
		}
		if err := d.checkHeldBack(now); err != nil {
			return err
		}
		// Commit the cursors first, because releaseHeld lets retention delete old events. With an outdated cursor, a
		// subscription could report the loss of events that it does not need.
		d.checkpoint()
		if err := d.releaseHeld(now); err != nil {
			return err
		}
		return d.forgetDead()
	}
	return nil
}

// close disconnects all members and waiting callers when this node stops being the leader.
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
	d.node.ClearAlarms(filterAlarm, nil)
	d.node.ClearAlarms(stuckAlarm, nil) // The next leader raises its own alarms.
}
