package session

import "github.com/edri-io/edri/internal/format/run"

// receive handles a message from the leader.
func (s *session) receive(m *run.Message) {
	switch {
	case m.Assign != nil:
		s.countAssigned()
		s.assign(m.Assign)
	case m.Entries != nil:
		e := m.Entries
		s.postToRun(e.Number, func(r *heldRun) {
			r.take(e.Entries)
			if e.All {
				r.answered()
			}
		})
	case m.Advanced != nil:
		a := m.Advanced
		s.postToRun(a.Number, func(r *heldRun) { r.advanced(a) })
	case m.Query != nil:
		s.query(m.Query)
	case m.Drain != nil:
		s.postToRun(m.Drain.Number, func(r *heldRun) { r.driver.Drain() })
	case m.Revoke != nil:
		s.revoke(m.Revoke)
	case m.GiveBack != nil:
		s.giveBack(m.GiveBack)
	}
}

func (s *session) revoke(m *run.Revoke) {
	s.mu.Lock()
	r := s.runs[m.Number]
	s.mu.Unlock()
	if r == nil {
		return
	}
	s.cfg.Log.Logger.Info("run is taken away", "run", r.run.ID, "reason", m.Reason)
	s.forget(r) // remove the run at once, because the leader may assign it again
	r.post(r.drop)
}

// postToRun queues f to be called on a run's goroutine, if this worker holds the run.
func (s *session) postToRun(number uint64, f func(*heldRun)) {
	s.mu.Lock()
	r := s.runs[number]
	s.mu.Unlock()
	if r != nil {
		r.post(func() { f(r) })
	}
}

// assign accepts a run from the leader, or gives it back if the worker cannot run it.
func (s *session) assign(a *run.Assign) {
	def := s.defs[run.Workflow{Type: a.Run.Type, Version: a.Run.Version}]
	s.mu.Lock()
	r := s.runs[a.Run.Number]
	closing := s.closing
	s.mu.Unlock()
	if r != nil {
		if r.PostOr(func() { r.assignedAgain(a) }, func() { s.assign(a) }) {
			return
		}
		s.forget(r) // the old instance of the run is already shutting down
	}
	if def == nil || closing {
		s.send(run.Reply{Release: &run.Release{Number: a.Run.Number}})
		s.giveCredit()
		return
	}
	r = newHeldRun(s, def, a)
	s.mu.Lock()
	s.runs[a.Run.Number] = r
	s.stats.held.Add(1)
	s.wanted.Add(int64(r.steps))
	s.mu.Unlock()
	r.post(func() { r.assigned(a) })
	s.evict()
}

// evict returns the least recently used idle runs to the leader, to keep an eighth of the cache free for new runs.
func (s *session) evict() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for n := len(s.runs) - (s.cfg.CacheSize - max(1, s.cfg.CacheSize/8)); n > 0; n-- {
		last := s.idle.Back()
		if last == nil {
			return
		}
		r := s.idle.Remove(last).(*heldRun)
		r.place = nil
		r.post(func() { r.evicted = true })
	}
}

// markIdle adds a run that only waits for inputs to the idle list, from which the worker evicts runs when
// its cache fills.
func (s *session) markIdle(r *heldRun) {
	s.mu.Lock()
	if r.place == nil && !r.gone {
		r.place = s.idle.PushFront(r)
	}
	s.mu.Unlock()
	s.evict()
}

// markActive removes a run from the idle list.
func (s *session) markActive(r *heldRun) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.place != nil {
		s.idle.Remove(r.place)
		r.place = nil
	}
}

// forget removes a run from the worker's table of runs.
func (s *session) forget(r *heldRun) {
	s.markActive(r)
	s.mu.Lock()
	if s.runs[r.run.Number] == r {
		delete(s.runs, r.run.Number)
		s.stats.held.Add(-1)
	}
	s.emptiedLocked()
	s.mu.Unlock()
}
