package engine

import (
	"fmt"
	"slices"
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Session is a worker's membership, on the leader.
type Session struct {
	dispatcher *dispatcher
	name       string
	workflows  []workflows.Workflow
	rules      uint32
	ready      chan struct{}
	near       bool // see JoinNear
	instance   string
	sdk        string
	joined     int64 // when, by the cluster's time

	// Under the dispatcher's mu.
	credits int
	load    workflows.Load // without Slots: not told
	// assigned is how many runs it was given.
	assigned uint64
	held     map[uint64]*task
	heard    int64 // when, by the cluster's time

	mu  sync.Mutex
	out []workflows.Message
	err error
}

// Join makes a worker one of the leader's.
func (e *Engine) Join(w workflows.Worker) (*Session, error) { return e.join(w, false) }

// JoinNear is Join for a worker in the leader's process, which calls Leave when it ends: its
// silence says nothing.
func (e *Engine) JoinNear(w workflows.Worker) (*Session, error) { return e.join(w, true) }

func (e *Engine) join(w workflows.Worker, near bool) (*Session, error) {
	d := e.leading.Load()
	if d == nil {
		return nil, event.Errorf(event.CodeNotLeader, "this node does not lead")
	}
	if len(w.Workflows) == 0 {
		return nil, check.Invalid("workflows: the worker knows none")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	// Under mu, so that it is not older than the notes about runs.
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
		near: near, instance: w.Instance, rules: w.Rules, credits: w.Credits, held: map[uint64]*task{}, heard: d.node.Now(),
	}
	s.joined = s.heard
	d.sessions[s] = true
	for _, of := range s.pools() {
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
				return nil, err
			}
			attached = append(attached, h.Number)
			continue
		}
		r, err := rows.ViewRun(v, h.Number)
		if err != nil && event.CodeOf(err) != event.CodeNotFound {
			return nil, err
		}
		if err != nil || !d.adopt(s, h, r) {
			s.tell(workflows.Message{Revoke: &workflows.Revoke{Number: h.Number, Reason: "the run has ended, or is another worker's"}})
		}
	}
	d.resume(s, w.Resumes, attached)
	d.inbox.Add(func() {}) // there may be something to give out
	return s, nil
}

// adopt lets a worker keep a run that it has from before, unless it is another's.
func (d *dispatcher) adopt(s *Session, h workflows.Held, r *rows.Run) bool {
	// The worker may not know yet that its last advance was committed.
	if r.Status != rows.StatusRunning || r.Is(rows.FlagPaused) || h.Advance != r.Advance && h.Advance+1 != r.Advance {
		return false
	}
	if !slices.Contains(s.workflows, workflows.Workflow{Type: string(r.Type), Version: r.Version}) || !s.replays(r) {
		return false // it goes on with another version, or only with newer workers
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

// tell puts a message to the worker.
func (s *Session) tell(m workflows.Message) {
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

// Ready has a token when there may be something to take.
func (s *Session) Ready() <-chan struct{} { return s.ready }

// Take returns the messages for the worker since the last Take. An error is the session's end.
func (s *Session) Take(spare []workflows.Message) ([]workflows.Message, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := s.out
	s.out = spare[:0]
	return out, s.err
}

// Advanced tells the worker the result of an advance.
func (s *Session) Advanced(a workflows.Advanced) {
	s.dispatcher.signalHolds.advanced(&a, s.dispatcher.node.Now())
	s.tell(workflows.Message{Advanced: &a})
}

// Ask sends the worker all entries of a run that had come when it asked.
func (s *Session) Ask(number uint64) {
	d := s.dispatcher
	d.node.WhenApplied(func() {
		d.inbox.Add(func() { d.asks = append(d.asks, ask{s, number}) })
	})
}

// Heard notes that the worker lives, and adds to the runs that it can be given.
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

// Release gives a run back.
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

// unassign is called with a task that has no worker any more, but may need one.
func (d *dispatcher) unassign(t *task) {
	t.holder, t.until = nil, 0
	if t.ready {
		d.enqueue(t)
	} else {
		delete(d.tasks, t.number)
	}
}

// Answer takes the answer to a query.
func (s *Session) Answer(a workflows.Answer) {
	d := s.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	if q := d.queries[a.ID]; q != nil && q.session == s {
		delete(d.queries, a.ID)
		q.done <- answer{result: a.Result, failure: a.Err}
	}
}

// Leave ends the session. Gracefully, the worker's runs go to others at once; else it may come
// back for them.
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
	for _, of := range s.pools() {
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
			d.decideRules(t, s)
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
