package engine

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A worker in a language other than Go relies on a host: an edri process that keeps the replay state of the
// worker's runs. If the worker loses its host, its steps keep running and it connects to another host. The
// new host must replay the runs, so the leader sends them as new assignments. The leader does not record
// the worker as gone, so no step uses up an attempt.

// replace ends the previous session of a worker that has reconnected through another host. A host is the edri process
// that serves a non-Go worker. The previous host may be frozen, and unable to end the session itself.
func (d *dispatcher) replace(s *Session) {
	for old := range d.sessions {
		if old != s && s.instance != "" && old.instance == s.instance && slices.Equal(old.workflows, s.workflows) {
			old.end(event.Errorf(event.CodeUnavailable, "the worker has gone to another host"))
			d.leave(old, false)
		}
	}
}

// resume gives a reconnected worker back the listed runs, for which it still has step attempts. If the boolean argument
// is true, the worker also gets the other runs that it held before.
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
	// The worker's previous host (the edri process that served it) may have sent progress that is not applied yet. If
	// the new host missed that progress, its first commit would be refused, and it would lose the run. So commit an
	// empty LoseRuns operation as a barrier, and assign the runs afterwards.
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
			s.tell(run.Message{Revoke: &run.Revoke{Number: number, Reason: "the run has ended, or is another worker's"}})
		}
	}
}
