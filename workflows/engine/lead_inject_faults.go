package engine

import (
	"cmp"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// What happens to workers, for clusters in which tests cause it.

// Lose ends a session as if it was known that the worker's process has died: its runs count as lost
// at once.
func (l *Leader) Lose(s *Session) {
	l.mu.Lock()
	defer l.mu.Unlock()
	gone := slices.Collect(maps.Values(s.held))
	s.end(event.Errorf(event.CodeUnavailable, "the worker is gone"))
	l.leave(s, false)
	gone = slices.DeleteFunc(gone, func(t *task) bool { return t.until == 0 }) // nothing was under way
	if len(gone) > 0 {
		slices.SortFunc(gone, func(a, b *task) int { return cmp.Compare(a.number, b.number) })
		l.lose(gone)
	}
}

// Steal gives a run to another worker than the one that has it, if there is one with room, and does
// not tell the one that had it, as if that had been silent for long.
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

// Drain asks the worker of a run to give it back.
func (l *Leader) Drain(number uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if t := l.tasks[number]; t != nil && t.holder != nil {
		t.holder.tell(workflows.Message{Drain: &workflows.Drain{Number: number}})
	}
}
