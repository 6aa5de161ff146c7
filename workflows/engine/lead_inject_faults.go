package engine

import (
	"cmp"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// Test clusters use the methods in this file to simulate worker faults.

// Lose disconnects a worker as if its process were known to be dead. The leader reassigns the worker's runs without
// waiting for it to reconnect.
func (l *Leader) Lose(s *Session) {
	l.mu.Lock()
	defer l.mu.Unlock()
	gone := slices.Collect(maps.Values(s.held))
	s.end(event.Errorf(event.CodeUnavailable, "the worker is gone"))
	l.leave(s, false)
	gone = slices.DeleteFunc(gone, func(t *task) bool { return t.until == 0 }) // skip the runs that were idle
	if len(gone) > 0 {
		slices.SortFunc(gone, func(a, b *task) int { return cmp.Compare(a.number, b.number) })
		l.lose(gone)
	}
}

// Steal reassigns a run to another worker, if one has capacity. It does not tell the previous worker, as if that
// worker had been unreachable for a long time.
func (l *Leader) Steal(number uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.tasks[number]
	if t == nil || t.holder == nil {
		return nil
	}
	from := t.holder
	delete(from.held, number)
	l.unassign(t)
	credits := from.credits
	from.credits = 0
	v := l.node.View()
	defer v.Close()
	_, err := l.giveOut(v)
	from.credits = credits
	return err
}

// Drain asks the worker that holds a run to return the run to the leader.
func (l *Leader) Drain(number uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if t := l.tasks[number]; t != nil && t.holder != nil {
		t.holder.tell(run.Message{Drain: &run.Drain{Number: number}})
	}
}
