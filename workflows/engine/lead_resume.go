package engine

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A worker in another language has its machines at a host. If it loses the host, its steps go on, and it
// connects to another. The new host has to replay the runs, so they are assigned again and not adopted.
// No worker is noted as lost, and so no attempt counts.

// replace ends the session that a worker has had at another host, which may be frozen.
func (d *dispatcher) replace(s *Session) {
	for old := range d.sessions {
		if old != s && s.instance != "" && old.instance == s.instance && slices.Equal(old.workflows, s.workflows) {
			old.end(event.Errorf(event.CodeUnavailable, "the worker has gone to another host"))
			d.leave(old, false)
		}
	}
}

// resume assigns a worker the runs of which it has attempts. With all, it also assigns the other runs that
// the instance has had.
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
			d.markOrphan(t, d.node.Now()+int64(adoptionTime)) // the worker has come in time
		}
	}
	// The old host's last advances may be on their way through the log. If the new host missed one, it would
	// lose the run at its own first advance. An operation that loses no run follows them.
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
