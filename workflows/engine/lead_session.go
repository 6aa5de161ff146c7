package engine

import (
	"fmt"
	"slices"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Session is the leader's record of one connected worker.
type Session struct {
	dispatcher *dispatcher
	name       string
	workflows  []run.Workflow
	ready      chan struct{}
	near       bool // the worker is in the leader's own process; see JoinNear
	instance   string
	sdk        string
	joined     int64 // when the worker joined, in cluster time

	// The dispatcher's mu guards this group of fields.
	credits int
	load    run.Load // Slots is 0 if the worker has not reported its load
	// assigned counts the runs that were assigned in this session.
	assigned uint64
	held     map[uint64]*task
	heard    int64 // when the worker was last heard from, in cluster time

	mu  sync.Mutex
	out []run.Message
	err error
}

// Join registers a worker with the leader, and returns the worker's session.
func (e *Engine) Join(w run.Worker) (*Session, error) { return e.join(w, false) }

// JoinNear is like Join, for a worker in the leader's own process. The session never times out, so the worker must
// call Leave when it stops.
func (e *Engine) JoinNear(w run.Worker) (*Session, error) { return e.join(w, true) }

func (e *Engine) join(w run.Worker, near bool) (*Session, error) {
	d := e.leading.Load()
	if d == nil {
		return nil, event.Errorf(event.CodeNotLeader, "this node does not lead")
	}
	if len(w.Workflows) == 0 {
		return nil, check.Invalid("workflows: the worker knows none")
	}
	if err := checkRules(&w); err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	// Take the snapshot while holding mu, so that it includes every change that the dispatcher has already handled.
	v := d.node.View()
	defer v.Close()
	switch {
	case d.closed:
		return nil, event.Errorf(event.CodeNotLeader, "this node no longer leads")
	case !d.loaded.Load():
		return nil, event.Errorf(event.CodeUnavailable, "the leader begins; ask it again")
	}
	s := &Session{
		dispatcher: d, name: w.Name, sdk: fmt.Sprintf("%.64s", w.SDK), workflows: slices.Clone(w.Workflows), ready: make(chan struct{}, 1),
		near: near, instance: w.Instance,
		credits: w.Credits, held: map[uint64]*task{}, heard: d.node.Now(),
	}
	s.joined = s.heard
	d.sessions[s] = true
	for _, of := range s.workflows {
		q := d.queue(of)
		q.workers = append(q.workers, s)
	}
	d.versions.joined(s)
	if w.Resumes {
		d.replace(s)
	}
	var attached []uint64
	for _, h := range w.Held {
		if h.Advance == foreign.Attach {
			if err := d.recall(v, h.Number); err != nil {
				d.leave(s, false)
				return nil, err
			}
			attached = append(attached, h.Number)
			continue
		}
		r, err := rows.ViewRun(v, h.Number)
		if err != nil && event.CodeOf(err) != event.CodeNotFound {
			d.leave(s, false)
			return nil, err
		}
		if err != nil || !d.adopt(s, h, r) {
			s.tell(run.Message{Revoke: &run.Revoke{Number: h.Number, Reason: "the run has ended, or is another worker's"}})
		}
	}
	d.resume(s, w.Resumes, attached)
	d.inbox.Add(func() {}) // wake the loop, which may have runs for this worker
	return s, nil
}

// adopt lets a worker keep a run from its previous session, unless the run has changed or another worker holds it.
func (d *dispatcher) adopt(s *Session, h run.Held, r *rows.Run) bool {
	// Advance counts the commits of the run's progress. The worker's count may be one behind, because it may not know
	// yet that its last commit succeeded.
	if r.Status != rows.StatusRunning || r.Is(rows.FlagPaused) || h.Advance != r.Advance && h.Advance+1 != r.Advance {
		return false
	}
	if !slices.Contains(s.workflows, run.Workflow{Type: string(r.Type), Version: r.Version}) {
		return false // the run now needs another workflow version
	}
	t := d.tasks[h.Number]
	if t == nil {
		t = d.add(note.OfRun(r))
	}
	if t.holder != nil {
		return false
	}
	t.holder, t.sent, t.until = s, r.Read, 0
	s.held[t.number] = t
	if t.last > t.sent {
		d.toFeed = append(d.toFeed, t)
	}
	return true
}

// tell queues a message for the worker.
func (s *Session) tell(m run.Message) {
	s.mu.Lock()
	s.out = append(s.out, m)
	s.mu.Unlock()
	wakeup.Send(s.ready)
}

// end ends the session with an error, which the worker learns from Take.
func (s *Session) end(err error) {
	s.mu.Lock()
	if s.err == nil {
		s.err = err
	}
	s.mu.Unlock()
	wakeup.Send(s.ready)
}

// Ready returns a channel that receives a value when Take may have messages or an error.
func (s *Session) Ready() <-chan struct{} { return s.ready }

// Take returns the messages queued for the worker since the last call. An error means that the session has ended.
func (s *Session) Take(spare []run.Message) ([]run.Message, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := s.out
	s.out = spare[:0]
	return out, s.err
}

// Advanced tells the worker whether its commit of a run's progress has succeeded.
func (s *Session) Advanced(a run.Advanced) {
	s.dispatcher.signalHolds.advanced(&a, s.dispatcher.node.Now())
	s.tell(run.Message{Advanced: &a})
}

// Ask sends the worker a run's pending inputs, such as signals. They include every input that the cluster had
// acknowledged when Ask was called.
func (s *Session) Ask(number uint64) { s.dispatcher.queueAsk(ask{session: s, number: number}) }

func (d *dispatcher) queueAsk(a ask) {
	d.node.WhenApplied(func() {
		d.inbox.Add(func() { d.asks = append(d.asks, a) })
	})
}

// Heard records that the worker is alive, and adds to its credits. Each credit lets the leader assign it one run.
func (s *Session) Heard(credits int) {
	d := s.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	s.heard = d.node.Now()
	if credits > 0 {
		s.credits += credits
		d.inbox.Add(func() {})
	}
}

// AnswerKeepAlive sends the worker an empty message, which shows that it still reaches the leader.
func (s *Session) AnswerKeepAlive() { s.tell(run.Message{}) }

// Release returns a run from the worker to the leader.
func (s *Session) Release(number uint64) {
	d := s.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	if t := s.held[number]; t != nil {
		delete(s.held, number)
		d.unassign(t)
		d.inbox.Add(func() {})
	}
}

// unassign detaches a run from its worker. It queues the run if it still needs a worker, and otherwise
// drops it from memory.
func (d *dispatcher) unassign(t *task) {
	t.holder, t.until = nil, 0
	if t.ready {
		d.enqueue(t)
	} else {
		delete(d.tasks, t.number)
	}
}

// Answer passes the worker's answer to the caller that waits for the query.
func (s *Session) Answer(a run.Answer) {
	d := s.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	if q := d.queries[a.ID]; q != nil && q.session == s {
		delete(d.queries, a.ID)
		q.done <- answer{result: a.Result, failure: a.Err}
	}
}

// Leave ends the session. If the worker leaves gracefully, other workers get its runs immediately. Otherwise the worker
// has a short time to reconnect and reclaim them.
func (s *Session) Leave(graceful bool) {
	d := s.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	d.leave(s, graceful)
}

func (d *dispatcher) leave(s *Session, graceful bool) {
	if !d.sessions[s] {
		return
	}
	delete(d.sessions, s)
	d.versions.left(s)
	for _, of := range s.workflows {
		if q := d.queues[of]; q != nil {
			q.workers = slices.DeleteFunc(q.workers, func(other *Session) bool { return other == s })
		}
	}
	now := d.node.Now()
	until := now + int64(adoptionTime)
	for _, t := range s.held {
		if t.free && (!graceful || now-t.given > int64(refusalTime)) {
			d.versions.keep(t)
		}
		if graceful || !t.ready {
			d.unassign(t)
			continue
		}
		if t.undecided {
			d.decideRules(t, replayrules.Newest)
		}
		d.markOrphan(t, until)
		t.instance = s.instance
	}
	s.held = nil
	for id, q := range d.queries {
		if q.session == s {
			delete(d.queries, id)
			q.done <- answer{err: event.Errorf(event.CodeUnavailable, "the worker that was asked is gone; ask again")}
		}
	}
	d.inbox.Add(func() {})
}
