package workflowstest

import (
	"context"
	"errors"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine"
)

// workerSession implements run.Session for the in-memory cluster.
type workerSession struct {
	*engine.Session
	c     *Cluster
	ended chan struct{}
	over  bool // true once the session has ended and its channel is closed; guarded by c.mu
}

// Work begins a session, which lasts until ctx ends.
func (c *Cluster) Work(ctx context.Context, w run.Worker) (run.Session, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	joined, err := c.engine.JoinNear(w)
	if err != nil {
		return nil, err
	}
	s := &workerSession{Session: joined, c: c, ended: make(chan struct{})}
	c.sessions = append(c.sessions, s)
	context.AfterFunc(ctx, func() { s.Close(false) })
	c.settleLocked()
	return s, nil
}

// Nearby marks the session as in-process, so that the worker sends no keep-alive messages.
func (s *workerSession) Nearby() {}

// Receive returns the next messages.
func (s *workerSession) Receive() ([]run.Message, error) {
	for {
		messages, err := s.Take(nil)
		if len(messages) > 0 {
			return messages, nil
		}
		if err != nil {
			return nil, err
		}
		select {
		case <-s.Ready():
		case <-s.ended:
			if messages, _ := s.Take(nil); len(messages) > 0 {
				return messages, nil
			}
			return nil, event.Errorf(event.CodeUnavailable, "the session has ended")
		}
	}
}

// Send handles a worker's reply.
func (s *workerSession) Send(r run.Reply) {
	c := s.c
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.over {
		return
	}
	s.Heard(r.Credits)
	if r.Alive {
		s.AnswerKeepAlive()
	}
	if r.Advance != nil {
		c.advanceLocked(s, r.Advance)
	}
	if r.Release != nil {
		s.Release(r.Release.Number)
	}
	if r.Ask != nil {
		s.Ask(r.Ask.Number)
	}
	if r.Answer != nil {
		s.Answer(*r.Answer)
	}
	if r.Load != nil {
		s.Loaded(*r.Load)
	}
	c.settleLocked()
}

// Close ends the session.
func (s *workerSession) Close(graceful bool) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	if s.endLocked() {
		s.Leave(graceful)
		s.c.settleLocked()
	}
}

// endLocked ends the session. It reports false if the session had already ended.
func (s *workerSession) endLocked() bool {
	if s.over {
		return false
	}
	s.over = true
	close(s.ended)
	s.c.sessions = slices.DeleteFunc(s.c.sessions, func(o *workerSession) bool { return o == s })
	return true
}

// LoseWorkers ends all sessions as if the workers' processes had died: their replies from now on
// are lost, and their steps under way count as lost.
func (c *Cluster) LoseWorkers() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.loseAllLocked()
	c.settleLocked()
}

func (c *Cluster) loseAllLocked() {
	c.settleLocked() // let the leader see the latest commits first
	for _, s := range slices.Clone(c.sessions) {
		s.endLocked()
		c.leader.Lose(s.Session)
	}
	if c.onLoss != nil {
		c.onLoss()
	}
}

// CutSessions ends all sessions by a change of leader. The workers have two seconds to reconnect
// and keep their runs.
func (c *Cluster) CutSessions() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range slices.Clone(c.sessions) {
		s.endLocked()
	}
	c.leader.End()
	c.leadLocked()
}

// StealFrom gives a run to another worker, as if its worker had been silent for too long. The old
// worker is not told. There must be a second worker.
func (c *Cluster) StealFrom(id string) {
	c.withRun(id, func(number uint64) error { return c.leader.Steal(number) })
}

// Drain asks the worker of a run to return the run to the leader.
func (c *Cluster) Drain(id string) {
	c.withRun(id, func(number uint64) error {
		c.leader.Drain(number)
		return nil
	})
}

// withRun finds the latest run with the id, and passes its number to the callback. It skips the callback if there
// is no such run.
func (c *Cluster) withRun(id string, do func(number uint64) error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.state.View()
	r, err := engine.RunOf(v, id, 0)
	v.Close()
	if err == nil {
		err = do(r.Number)
	}
	if e := (*event.Error)(nil); err != nil && !errors.As(err, &e) {
		panic(err) // the in-memory state cannot fail
	}
	c.settleLocked()
}
