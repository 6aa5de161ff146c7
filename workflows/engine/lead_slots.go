package engine

import (
	"math"
	"slices"

	"github.com/edri-io/edri/internal/format/run"
)

// A worker executes one step at a time in each of its slots. It holds more runs than it has slots, because most runs
// wait for something else. Only a run's code knows whether the run needs a slot, so the leader assigns runs even if no
// slot is free.
//
// A run goes to a worker with free slots, or else to the least busy worker. If its steps wait there while another
// worker has free slots, the leader asks for the run back.

// takes reports whether the worker accepts another run. Each of its credits allows one more run.
func (s *Session) takes(*task) bool { return s.credits > 0 }

// room returns how many more steps the worker can execute at once. A result of -n means that n steps already wait for
// their turn there.
func (s *Session) room() int {
	if s.load.Slots == 0 { // the worker has not reported its load yet
		return math.MaxInt
	}
	// Assume one step for each assigned run that the worker's last report does not include.
	return s.load.Slots - s.load.Steps - int(s.assigned-s.load.Assigned)
}

// isLessBusy compares two fully loaded workers. It reports whether s has fewer waiting steps, relative to its capacity.
func (s *Session) isLessBusy(other *Session) bool {
	return s.room()*other.load.Slots > other.room()*s.load.Slots
}

// next chooses the worker for a run, or returns nil if no worker can take it. Workers that can start more steps take
// turns. If there are none, the least busy worker gets the run.
func (q *queue) next(t *task) *Session {
	best := -1
	for i, s := range q.workers {
		if !s.takes(t) {
			continue
		}
		if s.room() > 0 {
			best = i
			break
		}
		if best < 0 || s.isLessBusy(q.workers[best]) {
			best = i
		}
	}
	if best < 0 {
		return nil
	}
	s := q.workers[best]
	q.workers = append(slices.Delete(q.workers, best, best+1), s)
	return s
}

// Loaded records the worker's report of how busy it is.
func (s *Session) Loaded(l run.Load) {
	d := s.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	l.Assigned = min(l.Assigned, s.assigned)
	if l == s.load {
		return
	}
	s.load = l
	if d.ticks.next > d.ticks.last+int64(tick) {
		d.inbox.Add(func() {}) // wake the loop, which would otherwise sleep for more than a tick
	}
}

// balance asks overloaded workers to give runs back to the leader, if another worker has capacity for more steps.
func (d *dispatcher) balance() {
	free := map[*Session]int{}
	var short []*Session
	// The map's random order matters. A fixed order could always pick an overloaded worker that has no run
	// to give back.
	for s := range d.sessions {
		switch room := s.room(); {
		case room < 0:
			short = append(short, s)
		case room == 0 || s.credits == 0:
		case s.load.Slots > 0:
			free[s] = room
		case len(s.held) == 0: // a worker of 0.7.0 reports its load only after its first run
			free[s] = 1 // an idle worker can execute at least one step
		}
	}
	for to, room := range free {
		i := slices.IndexFunc(short, to.sharesWorkflowWith)
		if i < 0 {
			continue
		}
		from := short[i]
		short = slices.Delete(short, i, i+1)
		// Ask the overloaded worker to give up at least half of its waiting steps, so that short steps do
		// not move one at a time.
		most := min(max(room, -from.room()/2), to.credits)
		from.tell(run.Message{GiveBack: &run.GiveBack{Most: most, Workflows: to.workflows}})
		d.ticks.changed(tick) // check again, because this worker may have no run to give back
	}
}

// sharesWorkflowWith reports whether two workers have a workflow version in common.
func (s *Session) sharesWorkflowWith(other *Session) bool {
	return slices.ContainsFunc(other.workflows, func(of run.Workflow) bool { return slices.Contains(s.workflows, of) })
}
