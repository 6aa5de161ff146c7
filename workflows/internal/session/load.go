package session

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/internal/format/run"
)

// The leader prefers workers with free slots. A slot is room for one running step. So a worker reports its
// load: the number of steps that have a slot or wait for one. Both sides count a newly assigned run as one
// step until its code is called. If that estimate is right, the worker need not send a report.

// load tracks what the leader knows about a worker's load. session.mu guards it.
type load struct {
	assigned uint64 // number of runs that were assigned in this session
	told     run.Load
}

// begin resets the counts before a new session with the leader.
func (l *load) begin() { l.assigned, l.told = 0, run.Load{} }

// updateLoad updates the run's share of the worker's load: the number of its steps that are running or waiting to run.
func (r *heldRun) updateLoad() {
	steps := r.steps
	switch {
	case r.gone:
		steps = 0
	case r.driver.Machine() != nil:
		steps = r.driver.Machine().Status().Underway
	}
	r.session.wanted.Add(int64(steps - r.steps))
	r.steps = steps
}

// countAssigned counts a run that the leader has assigned, for the worker's load reports.
func (s *session) countAssigned() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.load.assigned++
}

func (s *session) loadLocked() run.Load {
	// Also count step functions that no run waits for any more, if they still count toward Config.Steps.
	return run.Load{Slots: s.cfg.Steps, Steps: max(int(s.wanted.Load()+s.slots.Abandoned()), s.slots.InUse()), Assigned: s.load.assigned}
}

// TellLoad reports the worker's load to the leader, if the leader's estimate is too far off.
func (s *session) TellLoad() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tellLoadLocked()
}

func (s *session) tellLoadLocked() {
	if s.conn == nil {
		return
	}
	now, told := s.loadLocked(), s.load.told
	if told.Slots > 0 && !now.NeedsReport(told.Steps+int(now.Assigned-told.Assigned)) {
		return
	}
	s.load.told = now
	s.conn.Send(run.Reply{Load: &now}) // send under mu, so that reports stay in order
}

// giveBack returns runs to the leader, the oldest first, if all their steps are still waiting for room on this worker.
func (s *session) giveBack(g *run.GiveBack) {
	s.mu.Lock()
	var runs []*heldRun
	for _, r := range s.runs {
		if r.attempts.IsWaiting() && slices.Contains(g.Workflows, run.Workflow{Type: r.run.Type, Version: r.run.Version}) {
			runs = append(runs, r)
		}
	}
	s.mu.Unlock()
	slices.SortFunc(runs, func(a, b *heldRun) int { return cmp.Compare(a.run.Number, b.run.Number) })
	releaseInOrder(runs, g.Most)
}

// releaseInOrder returns up to the given number of runs to the leader, in the order of the list. Each run's
// goroutine decides whether that run can be returned, and then passes the rest of the list on.
func releaseInOrder(runs []*heldRun, most int) {
	if len(runs) == 0 || most <= 0 {
		return
	}
	r := runs[0]
	skip := func() { releaseInOrder(runs[1:], most) }
	release := func() {
		if !r.attempts.IsMovable() {
			skip()
			return
		}
		r.driver.Drain()
		releaseInOrder(runs[1:], most-1)
	}
	if !r.PostOr(release, skip) {
		skip()
	}
}
