package engine

import (
	"math"
	"slices"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

// A worker runs as many steps at a time as it has slots; it holds more runs than that, since most
// of them wait for something else. Whether a run needs a slot only its code knows. So a run never
// waits here for one: it goes to a worker with free slots if there is one, else to the least busy.
// Where its steps have to wait while another worker gets free slots, it is asked back.

// takes reports whether a worker can be given a task.
func (s *Session) takes(*task) bool { return s.credits > 0 }

// room returns how many of a worker's slots are free. Below 0 so many steps wait for one.
func (s *Session) room() int {
	if s.load.Slots == 0 { // it has told nothing yet, or is of a version that never does
		return math.MaxInt
	}
	// Each run that it has not told of yet is taken for a step.
	return s.load.Slots - s.load.Steps - int(s.assigned-s.load.Assigned)
}

// isLessBusy compares two workers without free slots.
func (s *Session) isLessBusy(other *Session) bool {
	return s.room()*other.load.Slots > other.room()*s.load.Slots
}

// next returns the worker that gets a task, nil if none can take it. Workers with free slots are
// served in turn.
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

// Loaded notes how busy the worker is.
func (s *Session) Loaded(l workflows.Load) {
	d := s.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	l.Assigned = min(l.Assigned, s.assigned)
	if l == s.load {
		return
	}
	s.load = l
	if d.ticks.next > d.ticks.last+int64(tick) {
		d.inbox.Add(func() {}) // the loop would sleep longer
	}
}

// balance asks runs back whose steps wait for a slot, where another worker has free ones.
func (d *dispatcher) balance() {
	free := map[*Session]int{}
	var short []*Session
	for s := range d.sessions { // in another order each time, since some may have nothing to give
		switch room := s.room(); {
		case room < 0:
			short = append(short, s)
		case room == 0 || s.credits == 0:
		case s.load.Slots > 0:
			free[s] = room
		case len(s.held) == 0 && s.rules >= replayrules.AllInputs: // else it is of a version that never tells
			free[s] = 1 // at least
		}
	}
	for to, room := range free {
		i := slices.IndexFunc(short, to.sharesWorkflowWith)
		if i < 0 {
			continue
		}
		from := short[i]
		short = slices.Delete(short, i, i+1)
		// Half of the steps that wait there, so that short ones need not come one by one.
		most := min(max(room, -from.room()/2), to.credits)
		from.tell(workflows.Message{GiveBack: &workflows.GiveBack{Most: most, Workflows: to.workflows}})
		d.ticks.changed(tick) // it may have nothing to give
	}
}

// sharesWorkflowWith reports whether a worker knows a workflow that another knows too.
func (s *Session) sharesWorkflowWith(other *Session) bool {
	return slices.ContainsFunc(other.workflows, func(of workflows.Workflow) bool { return slices.Contains(s.workflows, of) })
}
