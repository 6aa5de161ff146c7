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
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// live is a run in a worker's memory. Its messages are posted; one goroutine at a time takes
// them and goes on. But for the fields of the mailbox, everything belongs to that goroutine.
//
//	posted ─▶ queues ─▶ feed the machine ─▶ advance, sent ─▶ committed ─▶ begin steps
//	             ▲                             │ refused
//	             └──── the machine is made anew┘
//
// While an advance is under way nothing is fed, so that nothing else is uncommitted.
type live struct {
	h         *host
	def       *definition
	foreign   foreign.Run   // has the attempts of foreign code; nil: it is Go code
	committed atomic.Uint64 // run.Advance, for whoever asks

	mu     sync.Mutex // of the mailbox
	box    []mail
	active bool // a goroutine is at it
	gone   bool // nothing is taken any more

	place *list.Element // among the idle ones; of host.mu

	run    Run              // id, number, type and version never change
	events []event.Recorded // the history, as far as it came with the assignment
	m      *machine         // nil: to be made
	front  []pending        // inputs that are to be fed first
	// entries, by number, and results wait to be fed; next is the number of the entry that
	// comes after them.
	entries []Entry
	results []*result
	next    uint64
	tasks   map[uint64]*task // steps that wait for a slot or run, by seq
	waits   atomic.Int32     // of these, those that wait for a slot
	steps   int              // as which the run counts, see load.go
	trace   *runTrace        // nil: it has none, and the worker makes no spans

	recording idRecording
	onCommit  []func() // see afterCommit

	sent    *Advance
	batch   []pending // its inputs
	retry   *time.Timer
	pauses  timing.Backoff // between tries at loading, or at sending
	insist  bool           // the end was refused once for unread entries
	waiting bool           // for those entries
	ahead   int            // signals that went ahead of the end, see carry.go

	// See ask.go. asking: the leader is asked for entries; asked and sure are how many results
	// wait for the answer, and may be fed by the last. mailed: the run has had signals that the
	// worker did not know of.
	asking, mailed bool
	asked, sure    int
	endedBefore    bool // the code ended in the replay

	// unreceived are the signals that the code had not received at the last advance.
	unreceived, unreceivedBytes int

	// refusedOnce: the run is blocked in the place of an advance, which the machine that is
	// made anew may ask for again.
	refusedOnce bool
	draining    bool // begin nothing more that another worker can begin
	announced   bool // the start of a step is committed, and act has not begun the step yet
	evicted     bool
	admitted    bool // see fits
	// caughtOversize: in the next advance, the code ends by another error than that of a result that is too large.
	caughtOversize bool
	// replayDue: the worker is forgetful, and the machine has committed an advance. Before that, the
	// history may lack the call for which steps are running.
	replayDue bool
}

// mail is something to be done with a run, or where it is gone by then, instead of it.
type mail struct{ do, gone func() }

// pending is an input that is not committed: an entry or a result.
type pending struct {
	entry  *Entry
	result *result
}

func newLive(h *host, def *definition, a *Assign) *live {
	r := &live{h: h, def: def, run: a.Run, tasks: make(map[uint64]*task), steps: 1}
	r.pauses = timing.Backoff{First: firstRetry, Max: longestRetry}
	r.run.Rules = a.Run.rules()
	if def.worker != nil {
		r.foreign = def.worker.Hold(a.Run.Number, a.Run.ID, def.name, def.version)
	}
	return r
}

// post has f done, and the run go on after it. It reports false where the run is gone;
// where it goes before its turn comes, f is not done.
func (r *live) post(f func()) bool { return r.postOr(f, nil) }

// postOr is post for work that must not get lost: if the run goes before f is called, gone is.
func (r *live) postOr(f, gone func()) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.gone {
		return false
	}
	r.box = append(r.box, mail{f, gone})
	if !r.active {
		r.active = true
		r.h.turns.start(r.turn)
	}
	return true
}

// turn does the posted work, and goes on, until the mailbox is empty.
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
		r.weigh()
		r.h.tellLoad()
	}
}

// goOn makes and sends the run's next advance, if there is one to make.
func (r *live) goOn() {
	for !r.gone && r.sent == nil && !r.waiting && !r.asking && r.load() {
		if r.asksFirst() {
			return
		}
		if r.refusedOnce && len(r.m.out) > 0 {
			r.give("what its code asks for was refused") // until it is resumed
			return
		}
		a := r.advance()
		if r.m == nil {
			return // see callsAgain
		}
		if !r.fits() {
			r.give("the worker's host is full")
			return
		}
		if a != nil {
			r.sent = a
			r.traceAdvance(a)
			r.resend()
			return
		}
		if r.act() {
			continue
		}
		if r.foreign != nil {
			r.foreign.ForgetUnclaimed()
			r.evicted = r.evicted || r.m.underway == 0 && r.def.worker.Full()
		}
		if len(r.tasks) == 0 {
			r.endPeriod(nil)
		}
		switch atRest := len(r.tasks) == 0; {
		case r.m.underway == 0 && !r.draining && !r.evicted:
			r.h.rests(r)
		case atRest && r.h.isClosing() && len(r.m.out) == 0: // else a loss of this worker would count against the step
			r.drop()
		case atRest && (r.draining || r.evicted && r.m.underway == 0):
			r.give("at rest")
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

// assigned begins with a run.
func (r *live) assigned(a *Assign) {
	r.events = a.Events
	r.committed.Store(a.Run.Advance)
	r.next = a.Run.Entry + 1
	r.take(a.Entries)
	r.draining = r.draining || r.h.isClosing()
	if r.run.Rules >= replayrules.AllInputs && areMany(a.Entries) {
		r.ask() // others may follow, and the code is to see all
	}
}

// assignedAgain is for a run that a new leader gives to who has it already.
func (r *live) assignedAgain(a *Assign) {
	switch {
	case a.Run.Advance <= r.run.Advance || r.sent != nil:
		// The advance that was sent is sent again; the answer says whose it is.
		r.take(a.Entries)
	default:
		h := r.h
		r.drop()
		h.assign(a)
	}
}

// take takes entries, some of which may be known.
func (r *live) take(entries []Entry) {
	r.h.wakes(r)
	r.evicted = false
	for _, e := range entries {
		switch {
		case e.Number < r.next:
		case e.Number > r.next:
			r.h.cfg.Logger.Warn("entries of a run are missing", "run", r.run.ID, "have", r.next-1, "got", e.Number)
			r.give("entries are missing")
			return
		default:
			r.entries = append(r.entries, e)
			r.next++
			r.waiting = false
		}
	}
}

// load makes the machine, where there is none, by a replay.
func (r *live) load() bool {
	if r.m != nil {
		return true
	}
	m := newMachine(r.def, r.run, r.h.cfg.StuckAfter)
	m.inputs.strict = r.h.forgetful
	m.inputs.protection.on = !r.h.forgetful && r.run.Feature >= feature.ProtectedCalls // else nobody could accept the pause
	m.replay.tellForeign = func() { r.post(func() {}) }
	r.h.watch(m)
	if r.run.Advance > 0 {
		r.h.stats.replays.Add(1)
	}
	err := r.h.learnResets(m, &r.run)
	if err == nil {
		err = m.replayAll(r.history(), r.h.clock.now())
	}
	if err != nil {
		r.h.dismiss(m)
		r.again(fmt.Errorf("replay: %w", err))
		return false
	}
	m.blocks = nil // they are of the past too
	r.m, r.events, r.endedBefore = m, nil, m.end != nil
	r.pauses.Reset()
	return true
}

// history returns the events to replay: those of the assignment, if they are all.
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

// again posts nothing after a while, so that the run tries once more.
func (r *live) again(err error) {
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

// give gives the run back.
func (r *live) give(why string) {
	r.h.cfg.Logger.Debug("run is released", "run", r.run.ID, "reason", why)
	if r.end() {
		// Not before: it may be assigned again at once.
		r.h.send(Reply{Release: &Release{r.run.Number}})
		r.h.giveCredit()
	}
}

// drop is for a run that has ended or is another worker's.
func (r *live) drop() {
	if r.end() {
		r.h.giveCredit()
	}
}

// end ends the run in this worker: its steps and its machine. It reports false if they had
// ended.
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
	r.recording.stop()
	r.endPeriod(nil)
	for _, t := range r.tasks {
		t.drop()
	}
	r.tellCommitted()
	if r.m != nil {
		r.h.dismiss(r.m)
	}
	if r.foreign != nil {
		r.foreign.Close()
	}
	r.weigh()
	r.h.forget(r)
	return true
}
