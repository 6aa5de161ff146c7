package engine

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// maxAssigned is how many runs the leader assigns before it returns to its other work.
const maxAssigned = 256

// pool identifies the workers that can execute a run. They have its workflow version and support its replay rules.
type pool struct {
	workflows.Workflow
	rules uint32 // 0 stands for the replay rules that every worker supports
}

func (t *task) pool() pool { return pool{t.of, t.rules} }

// pools returns the pools to which the worker belongs.
func (s *Session) pools() []pool {
	var list []pool
	for _, of := range s.workflows {
		list = append(list, pool{Workflow: of})
		for rules := uint32(replayrules.AllInputs); rules <= min(s.rules, replayrules.Newest); rules++ {
			list = append(list, pool{of, rules})
		}
	}
	return list
}

// queue has the waiting tasks and the workers of one pool. The least recently used worker comes first.
type queue struct {
	tasks   []*task
	workers []*Session

	overflow overflow
}

// enqueue lets a task wait for a worker.
func (d *dispatcher) enqueue(t *task) {
	if t.paused || t.holder != nil || !t.ready || t.deciding {
		return
	}
	q := d.queue(t.pool())
	if t.queued == q {
		return
	}
	t.queued, t.since = q, d.node.Now()
	q.tasks = append(q.tasks, t)
}

// waits reports whether a task that was queued still waits for a worker.
func (d *dispatcher) waits(t *task) bool {
	return d.tasks[t.number] == t && t.holder == nil && t.ready && !t.paused && !t.deciding
}

func (d *dispatcher) queue(of pool) *queue {
	q := d.queues[of]
	if q == nil {
		q = &queue{}
		d.queues[of] = q
	}
	return q
}

// first returns the first task of a queue that still waits for a worker, nil if none does.
func (d *dispatcher) first(q *queue) *task {
	for len(q.tasks) > 0 {
		t := q.tasks[0]
		if t.queued == q && d.waits(t) {
			return t
		}
		if t.queued == q { // otherwise the task has moved to another pool's queue
			t.queued = nil
		}
		q.tasks = q.tasks[1:]
	}
	return nil
}

// canAssign reports whether any worker can take a waiting task.
func (d *dispatcher) canAssign() bool {
	for _, q := range d.queues {
		t := d.first(q)
		if t != nil && slices.ContainsFunc(q.workers, func(s *Session) bool { return s.takes(t) }) {
			return true
		}
	}
	return false
}

// giveOut gives tasks to workers, and reports whether there are more.
func (d *dispatcher) giveOut(v *core.View) (more bool, err error) {
	defer d.commitRules()
	given := 0
	for of, q := range d.queues {
		for t := d.first(q); t != nil; t = d.first(q) {
			if given == maxAssigned {
				return true, nil
			}
			s := q.next(t)
			if s == nil {
				break
			}
			q.tasks = q.tasks[1:]
			t.queued = nil
			given++
			if t.undecided && s.rules < replayrules.HashedIDs {
				d.decideRules(t, s)
			} else if err := d.assign(v, t, s); err != nil {
				return false, err
			}
		}
		if len(q.tasks) == 0 && len(q.workers) == 0 && q.overflow.isEmpty() {
			delete(d.queues, of)
		}
	}
	return false, nil
}

// assign gives a task to a worker.
func (d *dispatcher) assign(v *core.View, t *task, s *Session) error {
	r, err := rows.ViewRun(v, t.number)
	if event.CodeOf(err) == event.CodeNotFound {
		return nil // the run has ended and was deleted; the note about that has not arrived yet
	}
	if err != nil {
		return err
	}
	if !r.Is(rows.FlagReady) || r.Is(rows.FlagPaused) || r.Version != t.of.Version || !s.replays(r) {
		return nil // the run has changed; the note about that has not arrived yet
	}
	entries, err := rows.EntriesOf(v, t.number, r.Read+1)
	if err != nil {
		return err
	}
	t.holder, t.sent, t.until, t.given = s, r.Read+uint64(len(entries)), 0, d.node.Now()
	s.held[t.number] = t
	s.credits--
	s.assigned++
	a := &workflows.Assign{Run: stateOf(r), Entries: entries}
	a.Run.Feature = v.Feature
	if r.Undecided() {
		a.Run.Rules = s.firstRules()
	}
	if a.Run.Rules == 0 && s.rules < replayrules.AllInputs {
		// The worker may support newer rules, if the header that says so was lost in transit. If it began the run
		// with newer rules, the leader would never assign the run to it again.
		a.Run.Rules = replayrules.EachInput
	}
	if r.Events == 1 {
		first, err := history.FirstEvent(v, r)
		switch code := event.CodeOf(err); {
		case err == nil:
			a.Events = []event.Recorded{first}
		case code != event.CodeCompacted: // if the history was purged, the worker discovers that itself
			return err
		}
	}
	s.tell(workflows.Message{Assign: a})
	return nil
}
