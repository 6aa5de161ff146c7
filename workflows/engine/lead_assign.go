package engine

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// maxAssigned is how many runs the leader assigns before it returns to its other work.
const maxAssigned = 256

// queue has the runs that wait for a worker of one workflow version, and the connected workers of that version. The
// least recently used worker comes first.
type queue struct {
	tasks   []*task
	workers []*Session

	overflow overflow
}

// enqueue adds a run to the queue in which it waits for a worker, unless the run cannot be assigned now.
func (d *dispatcher) enqueue(t *task) {
	if t.paused || t.holder != nil || !t.ready || t.deciding {
		return
	}
	q := d.queue(t.of)
	if t.queued == q {
		return
	}
	t.queued, t.since = q, d.node.Now()
	q.tasks = append(q.tasks, t)
}

// waits reports whether a run that was queued still waits for a worker.
func (d *dispatcher) waits(t *task) bool {
	return d.tasks[t.number] == t && t.holder == nil && t.ready && !t.paused && !t.deciding
}

func (d *dispatcher) queue(of run.Workflow) *queue {
	q := d.queues[of]
	if q == nil {
		q = &queue{}
		d.queues[of] = q
	}
	return q
}

// first returns the first run in a queue that still waits for a worker, or nil. It drops the runs before it
// from the queue.
func (d *dispatcher) first(q *queue) *task {
	for len(q.tasks) > 0 {
		t := q.tasks[0]
		if t.queued == q && d.waits(t) {
			return t
		}
		if t.queued == q { // otherwise the run has moved to another queue
			t.queued = nil
		}
		q.tasks = q.tasks[1:]
	}
	return nil
}

// canAssign reports whether any worker can take a waiting run.
func (d *dispatcher) canAssign() bool {
	for _, q := range d.queues {
		t := d.first(q)
		if t != nil && slices.ContainsFunc(q.workers, func(s *Session) bool { return s.takes(t) }) {
			return true
		}
	}
	return false
}

// giveOut assigns up to maxAssigned waiting runs to workers. It reports whether it stopped at that limit
// with runs still waiting.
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
			if rules := d.testRules.Load(); t.undecided && rules != 0 {
				d.decideRules(t, rules)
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

// assign gives a run to a worker, and sends the worker the run's state and pending inputs.
func (d *dispatcher) assign(v *core.View, t *task, s *Session) error {
	r, err := rows.ViewRun(v, t.number)
	if event.CodeOf(err) == event.CodeNotFound {
		return nil // the run has ended and was deleted; the dispatcher has not been notified yet
	}
	if err != nil {
		return err
	}
	if !r.Is(rows.FlagReady) || r.Is(rows.FlagPaused) || r.Version != t.of.Version {
		return nil // the run has changed; the dispatcher has not been notified yet
	}
	entries, err := rows.EntriesOf(v, t.number, r.Read+1)
	if err != nil {
		return err
	}
	t.holder, t.sent, t.until, t.given = s, r.Read+uint64(len(entries)), 0, d.node.Now()
	s.held[t.number] = t
	s.credits--
	s.assigned++
	a := &run.Assign{Run: stateOf(r), Entries: entries}
	a.Run.Feature = v.Feature
	if r.Undecided() {
		a.Run.Rules = replayrules.Newest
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
	s.tell(run.Message{Assign: a})
	return nil
}
