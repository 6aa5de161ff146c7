package session

import "github.com/edri-io/edri/internal/format/run"

// receive handles a message from the leader.
func (h *session) receive(m *run.Message) {
	switch {
	case m.Assign != nil:
		h.countAssigned()
		h.assign(m.Assign)
	case m.Entries != nil:
		e := m.Entries
		h.postToRun(e.Number, func(r *heldRun) {
			r.take(e.Entries)
			if e.All {
				r.answered()
			}
		})
	case m.Advanced != nil:
		a := m.Advanced
		h.postToRun(a.Number, func(r *heldRun) { r.advanced(a) })
	case m.Query != nil:
		h.query(m.Query)
	case m.Drain != nil:
		h.postToRun(m.Drain.Number, func(r *heldRun) { r.driver.Drain() })
	case m.Revoke != nil:
		h.revoke(m.Revoke)
	case m.GiveBack != nil:
		h.giveBack(m.GiveBack)
	}
}

func (h *session) revoke(m *run.Revoke) {
	h.mu.Lock()
	r := h.runs[m.Number]
	h.mu.Unlock()
	if r == nil {
		return
	}
	h.cfg.Log.Logger.Info("run is taken away", "run", r.run.ID, "reason", m.Reason)
	h.forget(r) // remove the run at once, because the leader may assign it again
	r.post(r.drop)
}

// postToRun queues f to be called on a run's goroutine, if this worker holds the run.
func (h *session) postToRun(number uint64, f func(*heldRun)) {
	h.mu.Lock()
	r := h.runs[number]
	h.mu.Unlock()
	if r != nil {
		r.post(func() { f(r) })
	}
}

// assign accepts a run from the leader, or gives it back if the worker cannot run it.
func (h *session) assign(a *run.Assign) {
	def := h.defs[run.Workflow{Type: a.Run.Type, Version: a.Run.Version}]
	h.mu.Lock()
	r := h.runs[a.Run.Number]
	closing := h.closing
	h.mu.Unlock()
	if r != nil {
		if r.PostOr(func() { r.assignedAgain(a) }, func() { h.assign(a) }) {
			return
		}
		h.forget(r) // the old instance of the run is already shutting down
	}
	if def == nil || closing {
		h.send(run.Reply{Release: &run.Release{Number: a.Run.Number}})
		h.giveCredit()
		return
	}
	r = newHeldRun(h, def, a)
	h.mu.Lock()
	h.runs[a.Run.Number] = r
	h.stats.held.Add(1)
	h.wanted.Add(int64(r.steps))
	h.mu.Unlock()
	r.post(func() { r.assigned(a) })
	h.evict()
}

// evict returns the least recently used idle runs to the leader, to keep an eighth of the cache free for new runs.
func (h *session) evict() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for n := len(h.runs) - (h.cfg.CacheSize - max(1, h.cfg.CacheSize/8)); n > 0; n-- {
		last := h.idle.Back()
		if last == nil {
			return
		}
		r := h.idle.Remove(last).(*heldRun)
		r.place = nil
		r.post(func() { r.evicted = true })
	}
}

// markIdle adds a run that only waits for inputs to the idle list, from which the worker evicts runs when
// its cache fills.
func (h *session) markIdle(r *heldRun) {
	h.mu.Lock()
	if r.place == nil && !r.gone {
		r.place = h.idle.PushFront(r)
	}
	h.mu.Unlock()
	h.evict()
}

// markActive removes a run from the idle list.
func (h *session) markActive(r *heldRun) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if r.place != nil {
		h.idle.Remove(r.place)
		r.place = nil
	}
}

// forget removes a run from the worker's table of runs.
func (h *session) forget(r *heldRun) {
	h.markActive(r)
	h.mu.Lock()
	if h.runs[r.run.Number] == r {
		delete(h.runs, r.run.Number)
		h.stats.held.Add(-1)
	}
	h.emptiedLocked()
	h.mu.Unlock()
}
