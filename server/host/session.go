package host

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows"
)

const (
	// window is how many runs the leader may assign before the host looks at the budget again.
	window = 64
	// maxWaiting is how many copies may wait for the SDK while it gets new runs.
	maxWaiting = 128
	// resumeTime is how long after its hello a worker may take its runs from another host. Later, that other
	// host could be the newer one.
	resumeTime = 5 * time.Second
)

// hostedCluster is the cluster as a connection's runner sees it.
type hostedCluster struct {
	workflows.Cluster
	c       *conn
	welcome func() // before each session; only the first call acts
}

// Epoch implements managers.EpochReader. A connection belongs to one epoch, because its keys do.
func (h hostedCluster) Epoch(context.Context) (event.Epoch, error) { return h.c.epoch, nil }

// Work implements workflows.Cluster.
func (h hostedCluster) Work(ctx context.Context, w run.Worker) (run.Session, error) {
	c := h.c
	if err := c.life.Err(); err != nil {
		return nil, err
	}
	h.welcome()
	s := &budgetedSession{c: c, owed: w.Credits}
	w.Credits = s.grantLocked()
	w.SDK = fmt.Sprintf("%.64s", c.hello.SDK)
	w.Instance, w.Resumes = c.hello.Instance, time.Since(c.began) < resumeTime && len(w.Held) == 0
	c.mu.Lock()
	for number, claims := range c.held {
		if slices.Contains(w.Workflows, claims[0].workflow) {
			w.Held = append(w.Held, run.Held{Number: number, Advance: foreign.Attach})
		}
	}
	c.mu.Unlock()
	inner, err := h.Cluster.Work(ctx, w)
	if err != nil {
		return nil, c.endFor(err)
	}
	s.Session = inner
	s.unlink = context.AfterFunc(c.life, func() { s.close(false) })
	c.mu.Lock()
	c.sessions[s] = struct{}{}
	c.mu.Unlock()
	return s, nil
}

// endFor ends the connection for an error that the next session would meet again, and returns the error.
func (c *conn) endFor(err error) error {
	switch event.CodeOf(err) {
	case event.CodeDenied, event.CodeUnauthenticated, event.CodeEpochChanged:
		c.end(err)
	}
	return err
}

// budgetedSession is a session of a connection's runner. It passes the runner's credits on as the budget allows.
type budgetedSession struct {
	run.Session
	c      *conn
	unlink func() bool
	closed sync.Once

	mu sync.Mutex
	// owed are the runner's credits that the leader does not have yet, and granted those that it has.
	owed, granted int
}

// inbox counts the inputs that wait for a run's machine.
type inbox struct {
	bytes    int    // of events and entries
	events   int    // bytes of the events that came with the assignment
	consumed uint64 // the last entry
}

// Receive implements run.Session.
func (s *budgetedSession) Receive() ([]run.Message, error) {
	messages, err := s.Session.Receive()
	if event.CodeOf(err) == event.CodeDenied { // the runner reports it, and retries the denied workflow
		return nil, err
	}
	if err != nil {
		return nil, s.c.endFor(err)
	}
	if assigned := s.c.received(messages); assigned > 0 {
		s.credit(0, assigned)
	}
	return messages, nil
}

// received notes the leader's messages, and returns how many of them assign a run.
func (c *conn) received(messages []run.Message) (assigned int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range messages {
		switch {
		case m.Assign != nil:
			assigned++
			in := c.inboxes[m.Assign.Run.Number]
			if in == nil {
				in = &inbox{consumed: m.Assign.Run.Entry}
				c.inboxes[m.Assign.Run.Number] = in
			}
			for i := range m.Assign.Events {
				in.events += len(m.Assign.Events[i].Data)
				c.count(in, len(m.Assign.Events[i].Data))
			}
			c.countEntries(in, m.Assign.Entries)
		case m.Entries != nil:
			c.countEntries(c.inboxes[m.Entries.Number], m.Entries.Entries)
		case m.Revoke != nil:
			c.releaseLocked(m.Revoke.Number)
		}
	}
	return assigned
}

func (c *conn) countEntries(in *inbox, entries []run.Entry) {
	for i := 0; in != nil && i < len(entries); i++ {
		c.count(in, len(entries[i].Data))
	}
}

func (c *conn) count(in *inbox, bytes int) {
	bytes = max(bytes, -in.bytes)
	in.bytes += bytes
	c.budget.inboxes.Add(int64(bytes))
}

// Send implements run.Session.
func (s *budgetedSession) Send(r run.Reply) {
	c := s.c
	switch {
	case c.life.Err() != nil:
		return
	case r.Credits > 0:
		s.credit(r.Credits, 0)
		return
	case r.Advance != nil:
		c.consumed(r.Advance)
	case r.Release != nil:
		c.mu.Lock()
		c.releaseLocked(r.Release.Number)
		c.mu.Unlock()
	}
	s.Session.Send(r)
}

// consumed takes the inputs of an advance off the budget.
func (c *conn) consumed(a *run.Advance) {
	c.mu.Lock()
	defer c.mu.Unlock()
	in := c.inboxes[a.Number]
	if in == nil {
		return
	}
	c.count(in, -in.events)
	in.events = 0
	for i := range a.Records {
		if r := &a.Records[i]; r.Entry > in.consumed {
			in.consumed = r.Entry
			c.count(in, -len(r.Data))
		}
	}
}

// credit adds the runner's new credits, subtracts the used credits, and passes the leader its share.
func (s *budgetedSession) credit(added, used int) {
	s.mu.Lock()
	s.owed, s.granted = s.owed+added, s.granted-used
	n := s.grantLocked()
	s.mu.Unlock()
	if n > 0 && s.c.life.Err() == nil {
		s.Session.Send(run.Reply{Credits: n})
	}
}

// grantLocked returns how many credits go to the leader now. They go in batches, unless it has few.
func (s *budgetedSession) grantLocked() int {
	c := s.c
	if s.owed == 0 || s.granted > window*3/4 || c.leaving.Load() {
		return 0
	}
	if c.Full() || c.pulse.waiting.Load() > maxWaiting {
		c.starved.Store(true)
		return 0
	}
	n := min(s.owed, window-s.granted)
	s.owed, s.granted = s.owed-n, s.granted+n
	return n
}

// answered is called when a copy waits no more.
func (c *conn) answered() {
	if c.pulse.waiting.Add(-1) <= maxWaiting/2 && c.starved.Load() && !c.Full() {
		c.offerCredits()
	}
}

// offerCredits passes on the credits that were held back.
func (c *conn) offerCredits() {
	if !c.starved.Swap(false) {
		return
	}
	c.mu.Lock()
	sessions := slices.Collect(maps.Keys(c.sessions))
	c.mu.Unlock()
	for _, s := range sessions {
		s.credit(0, 0)
	}
}

// Close implements run.Session.
func (s *budgetedSession) Close(graceful bool) {
	s.unlink()
	s.close(graceful)
}

func (s *budgetedSession) close(graceful bool) {
	s.closed.Do(func() {
		s.Session.Close(graceful && s.c.life.Err() == nil)
		s.c.mu.Lock()
		delete(s.c.sessions, s)
		s.c.mu.Unlock()
	})
}
