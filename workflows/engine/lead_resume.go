package engine

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A worker in a language other than Go relies on a host, which keeps the replay state of its runs. If the worker
// loses its host, its steps keep running and it connects to another host. The new host must replay the runs, so the
// leader assigns them again instead of letting the session adopt them. The worker is not reported as lost, so no
// step uses up an attempt.

// replace ends the session that the same worker had through its previous host. That host may be frozen.
func (d *dispatcher) replace(s *Session) {
	for old := range d.sessions {
		if old != s && s.instance != "" && old.instance == s.instance && slices.Equal(old.workflows, s.workflows) {
			old.end(event.Errorf(event.CodeUnavailable, "the worker has gone to another host"))
			d.leave(old, false)
		}
	}
}

// resume gives a reconnected worker the attached runs, for which it still has step attempts. If all is set, the
// worker also gets the other runs that its instance held.
func (d *dispatcher) resume(s *Session, all bool, attached []uint64) {
	numbers := attached
	for i := 0; all && s.instance != "" && i < len(d.orphans); i++ {
		if t := d.orphans[i]; t.instance == s.instance && d.mayResume(s, t) {
			numbers = append(numbers, t.number)
		}
	}
	if len(numbers) == 0 {
		return
	}
	slices.Sort(numbers)
	numbers = slices.Compact(numbers)
	for _, number := range numbers {
		if t := d.tasks[number]; d.mayResume(s, t) {
			// The worker has reconnected in time, so extend the deadline.
			d.markOrphan(t, d.node.Now()+int64(adoptionTime))
		}
	}
	// The old host's last advances may not be applied yet. If the new host missed one, its own first advance would
	// be refused and it would lose the run. So commit an empty LoseRuns as a barrier, and assign the runs after it.
	d.node.Enqueue(ops.LoseRuns, runop.EncodeLose(nil), func(*event.Error) {
		d.inbox.Add(func() { d.assignAgain(s, numbers) })
	})
}

func (d *dispatcher) mayResume(s *Session, t *task) bool {
	return t != nil && t.holder == nil && t.until != 0 && slices.Contains(s.workflows, t.of)
}

func (d *dispatcher) assignAgain(s *Session, numbers []uint64) {
	if !d.sessions[s] {
		return
	}
	v := d.node.View()
	defer v.Close()
	for _, number := range numbers {
		if t := d.tasks[number]; d.mayResume(s, t) {
			if err := d.assign(v, t, s); err != nil {
				s.end(err)
				return
			}
		}
		if s.held[number] == nil {
			s.tell(workflows.Message{Revoke: &workflows.Revoke{Number: number, Reason: "the run has ended, or is another worker's"}})
		}
	}
}
