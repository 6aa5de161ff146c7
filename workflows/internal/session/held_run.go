package session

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
	"github.com/edri-io/edri/workflows/internal/attempt"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// heldRun is a run in a worker's memory. Other goroutines post functions to its mailbox. One goroutine at a
// time executes these functions and then advances the run. That goroutine owns all fields except the mailbox.
//
//	posted ─▶ queues ─▶ feed the machine ─▶ advance, sent ─▶ committed ─▶ begin steps
//	             ▲                             │ refused
//	             └──── the machine is made anew┘
//
// An advance is one commit of the run's progress. While it is being committed, the workflow's code gets no
// inputs. So that advance is the only uncommitted state.
type heldRun struct {
	session   *session
	def       *machine.Definition
	foreign   foreign.Run   // tracks the step attempts in an SDK; nil for Go code
	committed atomic.Uint64 // a copy of run.Advance that other goroutines may read

	mu     sync.Mutex // guards the queue of posted functions (box) and the two flags below
	box    []mail
	active bool // a goroutine is processing the mailbox
	gone   bool // the run has left this worker, and the mailbox is closed

	place *list.Element // the run's element in session.idle, or nil; guarded by session.mu

	run    run.Run          // id, number, type and version never change
	events []event.Recorded // the start of the history, which the leader sent with the run

	driver   machine.Driver
	attempts attempt.Set
	next     uint64 // the number of the next input from the cluster

	steps int       // number of steps that the run adds to the worker's load; see load.go
	trace *runTrace // nil if the run has no trace and the worker records no spans

	sent    *run.Advance
	retry   *time.Timer
	pauses  timing.Backoff // backoff for retrying a replay or a commit
	waiting bool           // the worker waits for the unread inputs that prevented the run's end

	// Before the workflow's code gets a step's result, the worker may ask the leader for missed signals; see
	// ask_leader.go.
	asking       bool // the answer is outstanding
	asked        int  // number of step results that wait for the answer
	missedSignal bool // the worker has missed a signal of this run before

	withheld bool // the pending commit is never sent; see heldRun.beginStarts
	evicted  bool
	admitted bool // heldRun.fits has already checked the run's memory
	// starting ends the run's count among the open starts of the SDK's host. It is nil unless the run is counted.
	starting func()
	// replayDue tells a worker with session.alwaysReplays to replay the run now. It is set only after a commit. Until
	// then, the history may lack the call of the workflow's code that started the running steps.
	replayDue bool
}

// mail is work that is queued for a run's goroutine. Normally the first callback runs. If the run leaves the worker
// before that, the second callback runs instead.
type mail struct{ do, gone func() }

func newHeldRun(s *session, def *machine.Definition, a *run.Assign) *heldRun {
	r := &heldRun{session: s, def: def, run: a.Run, steps: 1}
	r.pauses = timing.Backoff{First: firstRetry, Max: longestRetry}
	r.run.Rules = a.Run.ReplayRules()
	if def.Worker != nil {
		r.foreign = def.Worker.Hold(a.Run.Number, a.Run.ID, def.Name, def.Version)
	}
	r.attempts = attempt.NewSet(&s.steps, r, &r.run, r.foreign)
	r.driver = machine.NewDriver(def, &r.run, &r.attempts, &s.clock, s.cfg.Log)
	return r
}

// Driver implements attempt.Owner.
func (r *heldRun) Driver() *machine.Driver { return &r.driver }

// MarkActive implements attempt.Owner.
func (r *heldRun) MarkActive() { r.session.markActive(r) }

// post queues f for the run's goroutine, which calls f and then lets the run continue. It reports false if
// the run has left the worker. If the run leaves while f is queued, f is not called.
func (r *heldRun) post(f func()) bool { return r.PostOr(f, nil) }

// PostOr is like heldRun.post, for work that must not be lost. If the run leaves the worker while f is queued, the
// second callback is called instead.
func (r *heldRun) PostOr(f, gone func()) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.gone {
		return false
	}
	r.box = append(r.box, mail{f, gone})
	if !r.active {
		r.active = true
		r.session.turns.Start(r.turn)
	}
	return true
}

// turn calls the posted functions and lets the run continue, until the mailbox is empty.
func (r *heldRun) turn() {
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
		r.session.TellLoad()
	}
}

// goOn gives the waiting inputs to the workflow's code, and sends any progress to the leader to be committed.
func (r *heldRun) goOn() {
	for !r.gone && r.sent == nil && !r.waiting && !r.asking && r.load() {
		if r.asksFirst() {
			return
		}
		if r.driver.RepeatsRefusal() {
			r.release("what its code asks for was refused") // the run stays blocked until it is resumed
			return
		}
		a, redo := r.driver.Advance(r.history)
		if redo {
			r.askAndRedo()
			return
		}
		if !r.fits() {
			r.release("the worker's host is full")
			return
		}
		if a != nil {
			attempt.LocateOutputResult(&r.run, a)
			r.sent, r.withheld = a, !r.beginStarts(a)
			r.traceAdvance(a)
			r.resend()
			return
		}
		if r.foreign != nil && !r.session.alwaysReplays {
			r.foreign.Offer(r.driver.EarlyTurn())
		}
		if r.driver.StartAndCancelSteps() {
			continue
		}
		code := r.driver.Machine().Status()
		if r.foreign != nil {
			r.endStarts()
			r.foreign.ForgetUnclaimed()
			r.evicted = r.evicted || code.Underway == 0 && r.def.Worker.Full()
		}
		if r.attempts.Len() == 0 {
			r.endPeriod(nil)
		}
		switch atRest := r.attempts.Len() == 0; {
		case code.Underway == 0 && !r.driver.IsDraining() && !r.evicted:
			r.session.markIdle(r)
		// If uncommitted records are left, the next case releases the run explicitly. Otherwise the step
		// would lose an attempt if this worker died.
		case atRest && r.session.isClosing() && !code.HasRecords:
			r.drop()
		case atRest && (r.driver.IsDraining() || r.evicted && code.Underway == 0):
			r.release("at rest")
		}
		if r.replayDue && !r.gone && !r.driver.IsDraining() && !code.Halted {
			r.replayDue = false
			r.driver.Redo()
			r.clearAdvance()
		}
		return
	}
}

func (s *session) isClosing() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closing
}

// assigned initializes the run from the leader's assignment.
func (r *heldRun) assigned(a *run.Assign) {
	r.events = a.Events
	r.committed.Store(a.Run.Advance)
	r.next = a.Run.Entry + 1
	r.take(a.Entries)
	if r.session.isClosing() {
		r.driver.Drain()
	}
	if r.run.Rules >= replayrules.AllInputs && mayBeTruncated(a.Entries) {
		r.ask() // more inputs may follow, and the code must see all of them
	}
}

// assignedAgain handles a new leader's assignment of a run that this worker already holds.
func (r *heldRun) assignedAgain(a *run.Assign) {
	switch {
	case a.Run.Advance <= r.run.Advance || r.sent != nil:
		// The worker resends any unanswered commit. The leader's answer shows whether this worker or
		// another one has advanced the run.
		r.take(a.Entries)
	default:
		r.drop()
		r.session.assign(a)
	}
}

// take queues the run's new inputs from the leader, and skips duplicates. If their numbers have a gap, it returns
// the run to the leader.
func (r *heldRun) take(entries []run.Entry) {
	r.session.markActive(r)
	r.evicted = false
	for _, e := range entries {
		switch {
		case e.Number < r.next:
		case e.Number > r.next:
			r.session.cfg.Log.Logger.Warn("entries of a run are missing", "run", r.run.ID, "have", r.next-1, "got", e.Number)
			r.release("entries are missing")
			return
		default:
			r.driver.AddEntry(e)
			r.next++
			r.waiting = false
		}
	}
}

// load rebuilds the state of the run's code by replaying the history, unless that state exists. It reports whether the
// state is ready.
func (r *heldRun) load() bool {
	if r.driver.Machine() != nil {
		return true
	}
	m, err := r.session.replayer.Load(r.def, &r.run, r.history(), r.session.alwaysReplays, func() { r.post(func() {}) })
	if err != nil {
		r.retryLater(fmt.Errorf("replay: %w", err))
		return false
	}
	r.driver.Use(m)
	r.events = nil
	r.pauses.Reset()
	return true
}

// history returns the events to replay. It uses the events that the leader sent with the run if they are
// complete, and reads from the cluster otherwise.
func (r *heldRun) history() iter.Seq2[event.Recorded, error] {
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
		for e, err := range r.session.cluster.History(r.session.base, r.run.ID, r.run.History) {
			r.learnTrace(&e.Event)
			if !yield(e, err) {
				return
			}
		}
	}
}

// retryLater logs err and wakes the run after a backoff, so that the run tries again.
func (r *heldRun) retryLater(err error) {
	wait := timing.Jitter(r.pauses.Next())
	r.session.cfg.Log.Logger.Warn("run waits", "run", r.run.ID, "error", err, "retry_in", wait)
	r.later(wait, func() {})
}

func (r *heldRun) later(wait time.Duration, f func()) {
	if r.retry != nil {
		r.retry.Stop()
	}
	r.retry = time.AfterFunc(wait, func() { r.post(f) })
}

// release returns the run to the leader.
func (r *heldRun) release(why string) {
	r.session.cfg.Log.Logger.Debug("run is released", "run", r.run.ID, "reason", why)
	if r.end() {
		// Tell the leader only after r.end, because the leader may assign the run again at once.
		r.session.send(run.Reply{Release: &run.Release{Number: r.run.Number}})
		r.session.giveCredit()
	}
}

// drop removes a run that has ended or that now belongs to another worker.
func (r *heldRun) drop() {
	if r.end() {
		r.session.giveCredit()
	}
}

// end stops the run's steps and its code on this worker. It reports false if that was already done.
func (r *heldRun) end() bool {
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
	r.attempts.Close()
	if m := r.driver.Machine(); m != nil {
		m.Close()
	}
	if r.foreign != nil {
		r.endStarts()
		r.foreign.Close()
	}
	r.updateLoad()
	r.session.forget(r)
	return true
}
