package workflows

import (
	"container/list"
	"fmt"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// The type live is a run in a worker's memory. Other goroutines post functions to its mailbox. One goroutine at a
// time executes these functions and then advances the run. That goroutine owns all fields except the mailbox.
//
//	posted ─▶ queues ─▶ feed the machine ─▶ advance, sent ─▶ committed ─▶ begin steps
//	             ▲                             │ refused
//	             └──── the machine is made anew┘
//
// An advance is one commit of the run's progress. While it is being committed, the workflow's code gets no
// inputs. So that advance is the only uncommitted state.
type live struct {
	h         *host
	def       *definition
	foreign   foreign.Run   // tracks the step attempts in an SDK; nil for Go code
	committed atomic.Uint64 // a copy of run.Advance that other goroutines may read

	mu     sync.Mutex // guards the queue of posted functions (box) and the two flags below
	box    []mail
	active bool // a goroutine is processing the mailbox
	gone   bool // the run has left this worker, and the mailbox is closed

	place *list.Element // the run's element in host.idle, or nil; guarded by host.mu

	run    run.Run          // id, number, type and version never change
	events []event.Recorded // the start of the history, which the leader sent with the run
	m      *machine         // executes the run's code; nil until a replay has built it
	front  []pending        // inputs of a discarded commit, which the code gets first
	// These fields queue the inputs that the workflow's code has not got yet. Inputs from the cluster (entries) are
	// ordered by number, and the worker tracks which number must follow (next). The results of steps have their own
	// list.
	entries []run.Entry
	results []*result
	next    uint64
	tasks   map[uint64]*task // steps that are running or waiting to run, by sequence number
	waits   atomic.Int32     // number of steps that wait because the worker is at Config.Steps
	steps   int              // number of steps that the run adds to the worker's load; see host_load.go
	trace   *runTrace        // nil if the run has no trace and the worker records no spans

	recording idRecording
	onCommit  []func() // callbacks that wait for a commit; see afterCommit

	sent    *run.Advance
	batch   []pending // the inputs of the commit in progress
	retry   *time.Timer
	pauses  timing.Backoff // backoff for retrying a replay or a commit
	insist  bool           // the cluster has once refused to end the run, because unread inputs were waiting
	waiting bool           // the worker waits for the unread inputs that prevented the run's end
	ahead   int            // number of signals already sent to the next run; see live_carry_signals.go

	// Before the workflow's code gets a step's result, the worker may ask the leader for missed signals (see
	// live_ask_leader.go). The flags say that the answer is outstanding (asking), and that the worker has missed a signal of
	// this run before (missedSignal). The counters are the number of step results that wait for the answer (asked),
	// and the number that the last answer has released (sure).
	asking, missedSignal bool
	asked, sure          int
	endedBefore          bool // the code ended in the replay

	// The number and size of the signals that the workflow's code had not received at the run's last commit.
	unreceived, unreceivedBytes int

	// refusedOnce is true if the cluster refused a commit of the run's progress, and the worker blocks the
	// run instead. After a replay, the workflow's code may produce the same records again.
	refusedOnce bool
	draining    bool // the run is leaving this worker: start no step that another worker could start
	announced   bool // the start of a step is committed, but the step has not begun yet
	withheld    bool // the pending commit is never sent; see live.beginStarts
	evicted     bool
	admitted    bool // live.fits has already checked the run's memory
	// starting ends the run's count among the open starts of the SDK's host. It is nil unless the run is counted.
	starting func()
	// panicTrial is the outcome of the dry runs since the last commit; see machine_panic_dry_run.go.
	panicTrial panicTrial
	// caughtOversize is true if a dry run (see machine_oversize.go) has shown that the run does not end because of an
	// oversized step result. The worker then skips that check until the next commit.
	caughtOversize bool
	// replayDue tells a worker with host.alwaysReplays to replay the run now. It is set only after a commit. Until
	// then, the history may lack the call of the workflow's code that started the running steps.
	replayDue bool
}

// mail is work that is queued for a run's goroutine. Normally the first callback runs. If the run leaves the worker
// before that, the second callback runs instead.
type mail struct{ do, gone func() }

// pending is an input that is not in the history yet: a message from the cluster, such as a signal, or a step's
// result.
type pending struct {
	entry  *run.Entry
	result *result
}

func newLive(h *host, def *definition, a *run.Assign) *live {
	r := &live{h: h, def: def, run: a.Run, tasks: make(map[uint64]*task), steps: 1}
	r.pauses = timing.Backoff{First: firstRetry, Max: longestRetry}
	r.run.Rules = a.Run.ReplayRules()
	if def.worker != nil {
		r.foreign = def.worker.Hold(a.Run.Number, a.Run.ID, def.name, def.version)
	}
	return r
}

// post queues f for the run's goroutine, which calls f and then lets the run continue. It reports false if
// the run has left the worker. If the run leaves while f is queued, f is not called.
func (r *live) post(f func()) bool { return r.postOr(f, nil) }

// postOr is like live.post, for work that must not be lost. If the run leaves the worker while f is queued, the
// second callback is called instead.
func (r *live) postOr(f, gone func()) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.gone {
		return false
	}
	r.box = append(r.box, mail{f, gone})
	if !r.active {
		r.active = true
		r.h.turns.Start(r.turn)
	}
	return true
}

// turn calls the posted functions and lets the run continue, until the mailbox is empty.
func (r *live) turn() {
	for {
		r.mu.Lock()
		box := r.box
		r.box = nil
		if len(box) == 0 {
			r.active = false
			r.mu.Unlock()
			return
		}
		r.mu.Unlock()
		for _, m := range box {
			switch {
			case !r.gone:
				m.do()
			case m.gone != nil:
				m.gone()
			}
		}
		r.goOn()
		r.updateLoad()
		r.h.tellLoad()
	}
}

// goOn gives the waiting inputs to the workflow's code, and sends any progress to the leader to be committed.
func (r *live) goOn() {
	for !r.gone && r.sent == nil && !r.waiting && !r.asking && r.load() {
		if r.asksFirst() {
			return
		}
		if r.refusedOnce && len(r.m.out) > 0 {
			r.release("what its code asks for was refused") // the run stays blocked until it is resumed
			return
		}
		a := r.advance()
		if r.m == nil {
			return // callsAgain has discarded the run's state, so a replay must come first
		}
		if !r.fits() {
			r.release("the worker's host is full")
			return
		}
		if a != nil {
			r.sent, r.withheld = a, !r.beginStarts(a)
			r.traceAdvance(a)
			r.resend()
			return
		}
		if r.startAndCancelSteps() {
			continue
		}
		if r.foreign != nil {
			r.endStarts()
			r.foreign.ForgetUnclaimed()
			r.evicted = r.evicted || r.m.underway == 0 && r.def.worker.Full()
		}
		if len(r.tasks) == 0 {
			r.endPeriod(nil)
		}
		switch atRest := len(r.tasks) == 0; {
		case r.m.underway == 0 && !r.draining && !r.evicted:
			r.h.markIdle(r)
		// If uncommitted records are left, the next case releases the run explicitly. Otherwise the step
		// would lose an attempt if this worker died.
		case atRest && r.h.isClosing() && len(r.m.out) == 0:
			r.drop()
		case atRest && (r.draining || r.evicted && r.m.underway == 0):
			r.release("at rest")
		}
		if r.replayDue && !r.gone && !r.draining && !r.m.halted() {
			r.replayDue = false
			r.restart(nil)
		}
		return
	}
}

func (h *host) isClosing() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.closing
}

// assigned initializes the run from the leader's assignment.
func (r *live) assigned(a *run.Assign) {
	r.events = a.Events
	r.committed.Store(a.Run.Advance)
	r.next = a.Run.Entry + 1
	r.take(a.Entries)
	r.draining = r.draining || r.h.isClosing()
	if r.run.Rules >= replayrules.AllInputs && mayBeTruncated(a.Entries) {
		r.ask() // more inputs may follow, and the code must see all of them
	}
}

// assignedAgain handles a new leader's assignment of a run that this worker already holds.
func (r *live) assignedAgain(a *run.Assign) {
	switch {
	case a.Run.Advance <= r.run.Advance || r.sent != nil:
		// The worker resends any unanswered commit. The leader's answer shows whether this worker or
		// another one has advanced the run.
		r.take(a.Entries)
	default:
		h := r.h
		r.drop()
		h.assign(a)
	}
}

// take queues the run's new inputs from the leader, and skips duplicates. If their numbers have a gap, it returns
// the run to the leader.
func (r *live) take(entries []run.Entry) {
	r.h.markActive(r)
	r.evicted = false
	for _, e := range entries {
		switch {
		case e.Number < r.next:
		case e.Number > r.next:
			r.h.cfg.Logger.Warn("entries of a run are missing", "run", r.run.ID, "have", r.next-1, "got", e.Number)
			r.release("entries are missing")
			return
		default:
			r.entries = append(r.entries, e)
			r.next++
			r.waiting = false
		}
	}
}

// load rebuilds the state of the run's code (r.m) by replaying the history, unless that state exists. It
// reports whether the state is ready.
func (r *live) load() bool {
	if r.m != nil {
		return true
	}
	m := newMachine(r.def, r.run, r.h.cfg.StuckAfter)
	m.inputs.strict = r.h.alwaysReplays
	// Pause the run if an effect id may no longer belong to the same work.
	m.inputs.protection.on = !r.h.alwaysReplays
	m.replay.onStrayGoroutine = func() { r.post(func() {}) }
	r.h.countWhileStuck(m)
	if r.run.Advance > 0 {
		r.h.stats.replays.Add(1)
	}
	err := r.h.loadRepairs(m, &r.run)
	if err == nil {
		err = m.replayAll(r.history(), r.h.clock.Now())
	}
	if err != nil {
		r.h.closeMachine(m)
		r.retryLater(fmt.Errorf("replay: %w", err))
		return false
	}
	if r.run.Advance > 0 {
		m.inheritSteps()
	}
	m.blocks = nil // these blocked steps come from the history, so do not report them again
	r.m, r.events, r.endedBefore = m, nil, m.end != nil
	r.warnOfChangedWait()
	r.pauses.Reset()
	return true
}

// history returns the events to replay. It uses the events that the leader sent with the run if they are
// complete, and reads from the cluster otherwise.
func (r *live) history() iter.Seq2[event.Recorded, error] {
	if n, ranges := len(r.events), len(r.run.History); n > 0 && (ranges == 0 || r.events[n-1].Revision >= r.run.History[ranges-1].To) {
		r.learnTrace(&r.events[0].Event)
		return func(yield func(event.Recorded, error) bool) {
			for _, e := range r.events {
				if !yield(e, nil) {
					return
				}
			}
		}
	}
	return func(yield func(event.Recorded, error) bool) {
		for e, err := range r.h.cluster.History(r.h.base, r.run.ID, r.run.History) {
			r.learnTrace(&e.Event)
			if !yield(e, err) {
				return
			}
		}
	}
}

// retryLater logs err and wakes the run after a backoff, so that the run tries again.
func (r *live) retryLater(err error) {
	wait := timing.Jitter(r.pauses.Next())
	r.h.cfg.Logger.Warn("run waits", "run", r.run.ID, "error", err, "retry_in", wait)
	r.later(wait, func() {})
}

func (r *live) later(wait time.Duration, f func()) {
	if r.retry != nil {
		r.retry.Stop()
	}
	r.retry = time.AfterFunc(wait, func() { r.post(f) })
}

// release returns the run to the leader.
func (r *live) release(why string) {
	r.h.cfg.Logger.Debug("run is released", "run", r.run.ID, "reason", why)
	if r.end() {
		// Tell the leader only after r.end, because the leader may assign the run again at once.
		r.h.send(run.Reply{Release: &run.Release{Number: r.run.Number}})
		r.h.giveCredit()
	}
}

// drop removes a run that has ended or that now belongs to another worker.
func (r *live) drop() {
	if r.end() {
		r.h.giveCredit()
	}
}

// end stops the run's steps and its code on this worker. It reports false if that was already done.
func (r *live) end() bool {
	r.mu.Lock()
	gone := r.gone
	r.gone = true
	r.mu.Unlock()
	if gone {
		return false
	}
	if r.retry != nil {
		r.retry.Stop()
	}
	r.endPeriod(nil)
	for _, t := range r.tasks {
		t.drop()
	}
	r.tellCommitted()
	if r.m != nil {
		r.h.closeMachine(r.m)
	}
	if r.foreign != nil {
		r.endStarts()
		r.foreign.Close()
	}
	r.updateLoad()
	r.h.forget(r)
	return true
}
