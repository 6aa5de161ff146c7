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
	"github.com/edri-io/edri/router/internal/leader/inbox"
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
//
// The dispatcher itself moves events through their states. All other work is in its parts, which have only what they
// need, and never lock. Their callers hold mu, unless a method says otherwise.
type dispatcher struct {
	node   Node
	logger *slog.Logger
	counts *counts
	inbox  *inbox.Inbox

	loaded atomic.Bool
	// start is the journal's last position when this node became leader. An earlier leader may have delivered the
	// events up to it. It is set once, before the first member joins.
	start event.Position

	mu     sync.Mutex
	closed bool

	// These are the parts. Each uses only parts that stand above it.
	subs         *subscriptions
	cursors      *cursors
	cleanup      *cleanup
	pins         *pinReleaser
	filters      *filterChanges
	alarms       *alarms
	links        *forwarding
	deadRequests *deadRequests
	tokens       *tokens
	ids          *effectIDs
	unrecorded   *unrecordedRequests
	waiters      *waiters
	fetches      *fetches
	pushMemory   pushMemory

	// unrecordedFirst is true if the current pass of the dispatcher's loop serves in-memory (unrecorded) requests
	// before journal events. Only the dispatcher's goroutine uses it.
	unrecordedFirst bool
	// These functions retry failed operations. The dispatcher calls them at its next periodic tick.
	retries []func()
	// These are the cluster times at which the leader next checks for timed-out deliveries, and next saves cursors.
	nextLease, nextCheckpoint int64
}

func newDispatcher(node Node, logger *slog.Logger, counts *counts, changing *atomic.Bool) *dispatcher {
	d := &dispatcher{
		node: node, logger: logger, counts: counts, inbox: inbox.New(changing),
		pushMemory: pushMemory{budget: defaultPushMemory, used: map[string]int64{}},
	}
	d.subs = &subscriptions{node: d.node, inbox: d.inbox, queues: map[string]*queue{}, byGeneration: map[uint64]*queue{}}
	d.cursors = &cursors{node: d.node, inbox: d.inbox, subs: d.subs}
	d.cleanup = &cleanup{node: d.node, logger: d.logger, counts: d.counts, inbox: d.inbox, subs: d.subs, keepGone: maxGone}
	d.pins = &pinReleaser{node: d.node, inbox: d.inbox, subs: d.subs}
	d.filters = &filterChanges{node: d.node, logger: d.logger, inbox: d.inbox, subs: d.subs, cursors: d.cursors, changes: map[*queue][]*filterChange{}}
	d.alarms = &alarms{node: d.node, logger: d.logger, subs: d.subs}
	d.links = &forwarding{node: d.node, inbox: d.inbox, subs: d.subs, postponed: map[event.Position]postponed{}}
	d.deadRequests = &deadRequests{node: d.node, inbox: d.inbox, subs: d.subs, links: d.links}
	d.tokens = &tokens{}
	d.ids = &effectIDs{node: d.node, inbox: d.inbox, subs: d.subs, alarms: d.alarms}
	d.unrecorded = &unrecordedRequests{node: d.node, inbox: d.inbox, subs: d.subs, links: d.links, tokens: d.tokens, ids: d.ids}
	d.waiters = &waiters{node: d.node, subs: d.subs}
	d.fetches = &fetches{node: d.node, inbox: d.inbox, subs: d.subs}
	return d
}

// run is the dispatcher's goroutine.
func (d *dispatcher) run(ctx context.Context) error {
	if err := d.load(); err != nil {
		return err
	}
	for ctx.Err() == nil {
		// Get the channel before calling d.step, so that a Raft entry that is applied meanwhile still wakes this loop.
		applied := d.node.Applied()
		busy, err := d.step(d.inbox.Take())
		if err != nil {
			return err
		}
		if !busy {
			d.wait(ctx, applied)
		} else if d.inbox.IsChanging() {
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
		d.mu.Lock()
		d.unrecorded.askMembers()
		d.mu.Unlock()
	}
	fed, err := d.feed()
	if err != nil {
		return false, err
	}
	served, err := d.serveAll()
	if err != nil {
		return false, err
	}
	counting, err := d.filters.countSkipped()
	if err != nil {
		return false, err
	}
	more, err := d.answerCallers()
	return fed || served || counting || more, err
}

// answerCallers serves the callers who wait for the result of a step. It reports whether work remains.
func (d *dispatcher) answerCallers() (more bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unrecorded.askMembers()
	d.waiters.wakeWatches()
	closing := d.fetches.answerFetches()
	more, err = d.deadRequests.answerSome()
	return closing || more, err
}

// wait blocks until the dispatcher may have new work.
func (d *dispatcher) wait(ctx context.Context, applied <-chan struct{}) {
	d.mu.Lock()
	most, due := leaseTick, min(d.nextLease, d.nextCheckpoint)
	if len(d.subs.queues) == 0 {
		applied = nil // no subscription wants new events
		if len(d.retries) == 0 && !d.cleanup.garbage {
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
	case <-d.inbox.Signaled():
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
		for _, q := range d.subs.queues {
			d.tickQueue(q, now)
		}
		d.unrecorded.tickUnrecorded(now)
		d.links.tickPostponed(now)
		d.filters.tickChanges(now)
		d.saveWhereStats(now)
		d.cursors.checkpoint()
		if err := d.cleanup.sweep(); err != nil {
			return err
		}
	}
	if now >= d.nextCheckpoint {
		d.nextCheckpoint = now + int64(checkpointTick)
		d.deadRequests.lookAtAll()
		d.alarms.clearRepeated(now)
		d.filters.checkFilterChanges(now)
		d.cursors.unwritten = slices.AppendSeq(d.cursors.unwritten[:0], maps.Values(d.subs.queues))
		if err := d.alarms.checkStuck(now); err != nil {
			return err
		}
		if err := d.alarms.checkHeldBack(now); err != nil {
			return err
		}
		// Commit the cursors first, because releaseHeld lets retention delete old events. With an outdated cursor, a
		// subscription could report the loss of events that it does not need.
		d.cursors.checkpoint()
		if err := d.pins.releaseHeld(now); err != nil {
			return err
		}
		return d.cleanup.forgetDead()
	}
	return nil
}

// close disconnects all members and waiting callers when this node stops being the leader.
func (d *dispatcher) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	for _, q := range d.subs.queues {
		for _, m := range q.members {
			m.end(event.Errorf(event.CodeNotLeader, "this node no longer leads"))
		}
	}
	d.unrecorded.close()
	for _, w := range d.waiters.watches {
		close(w.over)
	}
	d.waiters.watches = nil
	d.node.ClearAlarms(heldAlarm, nil)
	d.node.ClearAlarms(filterAlarm, nil)
	d.node.ClearAlarms(stuckAlarm, nil) // The next leader raises its own alarms.
}
