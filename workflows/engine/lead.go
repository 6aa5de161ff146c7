package engine

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/inbox"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

const (
	tick = 100 * time.Millisecond
	// maxWait limits how long the leader's loop sleeps. Deadlines use the median of the nodes' clocks, which may jump
	// when another node's clock is added.
	maxWait = time.Second
)

// dispatcher assigns runs to workers, on the leader. One goroutine (Leader.run) reads the rows and assigns the
// runs. Other goroutines add and remove workers while they hold mu.
type dispatcher struct {
	node   Node
	logger *slog.Logger
	inbox  *inbox.Inbox
	// This channel wakes the goroutine that searches the journal for past events that runs wait for (lookBack).
	looks    chan struct{}
	searcher waits.Searcher // only that goroutine uses it

	mu     sync.Mutex
	loaded atomic.Bool
	closed bool

	overflows overflows
	// tasks has the runs that need a worker or have one, by run number. If too many runs wait, the excess stays on disk
	// and is not in this map (lead_overflow.go).
	tasks    map[uint64]*task
	queues   map[run.Workflow]*queue
	sessions map[*Session]bool
	// toFeed has the runs with new inputs, such as signals, that must be sent to their workers.
	toFeed []*task
	asks   []ask
	// orphans has the runs whose worker has disconnected, or that may have had a worker under an earlier leader.
	orphans []*task
	// ticks says when to call the tick method next. That method handles timeouts and accumulated changes.
	ticks       dueTime
	queries     map[uint64]*query
	asked       uint64 // the number of queries sent, used as the query id
	troubles    troubles
	versions    versions
	signalHolds signalHolds
	// This map holds the choices that the leader has yet to commit. It maps a version of the replay algorithm to the
	// runs that will use it. The version determines how workers make a run's effect ids.
	decided   map[uint32][]uint64
	testRules *atomic.Uint32 // see Engine.TestRules
}

// task is a run that needs a worker or has one.
type task struct {
	number  uint64
	of      run.Workflow
	advance uint64
	last    uint64 // the number of the newest input, such as a signal, that has arrived for the run
	ready   bool   // the run needs a worker
	paused  bool
	unbegun bool // the run's code has recorded no progress yet
	free    bool // the leader may move the run to another workflow version
	// These flags say that the run has no replay rules yet (undecided), and that the leader is committing them
	// (deciding).
	undecided, deciding bool

	holder *Session
	sent   uint64 // the number of the last input that was sent to the run's worker
	queued *queue // the queue in which the task waits for a worker, or nil
	// The run's previous worker may reconnect before a deadline (until), after which another worker gets the run. The
	// deadline is 0 if no worker is awaited. The flag says whether the task is in dispatcher.orphans.
	until    int64
	orphaned bool
	// instance identifies the worker that held the run and then disconnected (run.Worker.Instance).
	instance string
	since    int64 // when the run began to wait for a worker
	given    int64 // when the run was assigned; 0 if the worker already held it on connecting
}

// run is the leader's loop. It calls Step whenever work is due, until ctx ends.
func (l *Leader) run(ctx context.Context) error {
	timer := time.NewTimer(maxWait)
	defer timer.Stop()
	for ctx.Err() == nil {
		next, err := l.Step()
		if err != nil {
			return err
		}
		wait := time.Duration(next - l.node.Now())
		if wait <= 0 {
			continue
		}
		timer.Reset(min(wait, maxWait))
		select {
		case <-ctx.Done():
		case <-l.inbox.Wake():
		case <-timer.C:
		}
	}
	return nil
}

// load reads the workflow versions and the runs that need a worker into memory.
func (d *dispatcher) load() error {
	v := d.node.View()
	defer v.Close()
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := errors.Join(d.loadReady(v), d.versions.load(v)); err != nil {
		return err
	}
	d.loaded.Store(true)
	d.inbox.Begin(v.Index)
	return nil
}

func (d *dispatcher) add(n note.Run) *task {
	t := &task{number: n.Number, of: run.Workflow{Type: n.Type, Version: n.Version}}
	d.tasks[n.Number] = t
	t.update(n)
	return t
}

func (t *task) update(n note.Run) {
	t.advance, t.last, t.ready, t.paused = n.Advance, n.Last, n.Ready, n.Paused
	t.unbegun, t.free = n.Unbegun, n.Free
	t.undecided = n.Undecided
	t.deciding = t.deciding && n.Undecided
}

// Step does the leader's pending work. It returns the cluster time at which Step must be called again, if nothing
// changes before then.
func (l *Leader) Step() (next int64, err error) {
	busy, err := l.step(l.inbox.Take())
	if busy || err != nil {
		return 0, err
	}
	select {
	case <-l.inbox.Wake():
		return 0, nil
	default:
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ticks.next, nil
}

// step does the work that is due, and reports whether there is more.
func (d *dispatcher) step(notes []any) (busy bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, n := range notes {
		d.troubles.index.observe(n)
		switch n := n.(type) {
		case note.Run:
			d.troubles.changed(n)
			d.overflows.changed(&n)
			d.changed(n)
		case note.Step:
			d.troubles.step(n, d.node.Now())
		case note.Versions:
			d.versions.changed(n)
		case note.Look:
			wakeup.Send(d.looks)
		case note.Unseen:
			d.releaseInputs(n.Number, func() {})
		case func():
			n()
		}
	}
	if len(notes) > 0 {
		d.ticks.changed(tick)
		d.versions.moves.changed(moveEvery)
		d.troubles.alarmCheck.changed(alarmInterval)
	}
	if err := d.troubles.index.refresh(d.node); err != nil {
		return false, err
	}
	if err := d.tick(d.node.Now()); err != nil {
		return false, err
	}
	if busy, err = d.serve(); err != nil {
		return false, err
	}
	// Load more waiting runs from disk last. The next call then first handles the notifications about changes that came
	// before this read, and only afterwards assigns the loaded runs.
	read, err := d.refill()
	return busy || read, err
}

// serve assigns runs to workers, and sends them the runs' new inputs, such as signals. If no more runs can be assigned,
// it continues a new leader's initial scan for paused and failed runs. It reports whether work remains.
func (d *dispatcher) serve() (busy bool, err error) {
	if len(d.toFeed)+len(d.asks) == 0 && !d.canAssign() && d.troubles.survey == nil {
		return false, nil
	}
	v := d.node.View()
	defer v.Close()
	if err := errors.Join(d.feed(v), d.answer(v)); err != nil {
		return false, err
	}
	if busy, err = d.giveOut(v); busy || err != nil || d.troubles.survey == nil {
		return busy, err
	}
	more, err := d.troubles.look(v, d.node.Now())
	d.ticks.at(d.troubles.alarmCheck.next, tick)
	return more, err
}

// tick does the periodic work if it is due: timeouts, versions, load balancing and alarms. It then schedules the
// next tick.
func (d *dispatcher) tick(now int64) error {
	if !d.ticks.begin(now) {
		return nil
	}
	d.endSilent(now)
	d.commitRules()
	d.loseOrphans(now)
	d.updateVersions(now)
	d.balance()
	if err := d.checkAlarms(now); err != nil {
		return err
	}
	d.ticks.at(d.versions.moves.next, tick)
	d.ticks.at(d.troubles.alarmCheck.next, tick)
	return nil
}

// changed creates, updates or removes the leader's in-memory record of a run (its task), after the run has changed.
func (d *dispatcher) changed(n note.Run) {
	t := d.tasks[n.Number]
	if d.spills(t, &n) {
		return
	}
	if t != nil && t.of.Version != n.Version {
		t.revoke("it goes on with another version")
		d.drop(t)
		t = nil
	}
	switch {
	case n.Ended:
		if t != nil {
			if t.advance == n.Advance {
				t.revoke("the run has ended")
			}
			d.drop(t)
		}
		return
	case t == nil && !n.Ready:
		return
	case t == nil:
		t = d.add(n)
	case n.Paused && !t.paused && t.holder != nil:
		t.holder.tell(run.Message{Drain: &run.Drain{Number: t.number}})
		fallthrough
	default:
		t.update(n)
	}
	switch {
	case t.holder != nil && t.last > t.sent && !t.paused:
		d.toFeed = append(d.toFeed, t)
	case t.holder == nil && !t.ready:
		delete(d.tasks, t.number)
	case t.holder == nil && t.until == 0:
		d.enqueue(t)
	}
}

// revoke tells the task's worker, if there is one, that it no longer holds the run.
func (t *task) revoke(reason string) {
	if t.holder != nil {
		t.holder.tell(run.Message{Revoke: &run.Revoke{Number: t.number, Reason: reason}})
	}
}

// drop makes the dispatcher forget a run, and removes the run from the list of runs that its worker holds.
func (d *dispatcher) drop(t *task) {
	if t.holder != nil {
		delete(t.holder.held, t.number)
		t.holder = nil
	}
	delete(d.tasks, t.number)
}

// ask is a worker's request for all pending inputs of a run, such as signals.
type ask struct {
	session  *Session
	number   uint64
	released bool // the leader has proposed to release the run's held inputs
}

// answer serves the requests in d.asks. It sends each worker the pending inputs, such as signals, of the
// run that it asked about.
func (d *dispatcher) answer(v *core.View) error {
	for _, a := range d.asks {
		if t := d.tasks[a.number]; t != nil && t.holder == a.session && !t.paused {
			held, err := holdsMail(v, a.number)
			if err != nil {
				return err
			}
			if held && !a.released {
				a.released = true
				d.releaseInputs(a.number, func() { d.queueAsk(a) })
				continue
			}
			if err := d.send(v, t, true); err != nil {
				return err
			}
		}
		a.session.tell(run.Message{Entries: &run.Entries{Number: a.number, All: true}})
	}
	clear(d.asks)
	d.asks = d.asks[:0]
	return nil
}

// send sends a run's new inputs, such as signals, to its worker. It stops after one batch, unless the last argument is
// true.
func (d *dispatcher) send(v *core.View, t *task, all bool) error {
	for more := true; more; more = all {
		entries, err := rows.EntriesOf(v, t.number, t.sent+1)
		if err != nil || len(entries) == 0 {
			// If there are no inputs to send, another worker has consumed them or the run has ended.
			return err
		}
		t.sent = entries[len(entries)-1].Number
		t.holder.tell(run.Message{Entries: &run.Entries{Number: t.number, Entries: entries}})
	}
	return nil
}

// feed sends new inputs, such as signals, to the workers that hold the runs.
func (d *dispatcher) feed(v *core.View) error {
	for _, t := range d.toFeed {
		if t.holder == nil || t.last <= t.sent || t.paused || d.tasks[t.number] != t {
			continue
		}
		if err := d.send(v, t, false); err != nil {
			return err
		}
	}
	clear(d.toFeed)
	d.toFeed = d.toFeed[:0]
	return nil
}

// close disconnects all workers and fails the pending queries, because this node is no longer the leader.
func (d *dispatcher) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	for s := range maps.Clone(d.sessions) {
		s.end(event.Errorf(event.CodeNotLeader, "this node no longer leads"))
	}
	for _, q := range d.queries {
		q.done <- answer{err: event.Errorf(event.CodeUnavailable, "the leader changes; ask it again")}
	}
	clear(d.queries)
}
