package engine

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

const (
	// adoptionTime is how long the leader waits for a worker to reconnect and report the runs that it holds. It applies
	// after a leader change and after a broken connection.
	adoptionTime = 2 * time.Second
	// silence is how long a worker may send nothing before the leader disconnects it.
	silence = 10 * time.Second
	// maxLost limits how many runs the leader lists in one report of lost workers (the operation lose_runs).
	maxLost = 1000
)

// markOrphan detaches a run from its worker. Until the given deadline, the worker can reconnect and reclaim the run.
func (d *dispatcher) markOrphan(t *task, until int64) {
	t.holder, t.until = nil, until
	if !t.orphaned {
		t.orphaned = true
		d.orphans = append(d.orphans, t)
	}
}

// endSilent ends the sessions of workers that have sent nothing for too long.
func (d *dispatcher) endSilent(now int64) {
	for s := range d.sessions {
		if s.near {
			continue
		}
		if now-s.heard <= int64(silence) {
			d.ticks.at(s.heard+int64(silence)+1, tick)
		} else {
			d.logger.Warn("a worker says nothing any more", "worker", s.name)
			s.end(event.Errorf(event.CodeUnavailable, "nothing was heard of the worker for %v", silence))
			d.leave(s, false)
		}
	}
}

// loseOrphans finds the runs whose workers have not reconnected by the deadline. It commits that these workers are
// gone, so that other workers can get the runs.
func (d *dispatcher) loseOrphans(now int64) {
	orphans := d.orphans[:0]
	var gone []*task
	for _, t := range d.orphans {
		switch {
		case d.tasks[t.number] != t || t.holder != nil || t.until == 0: // the run no longer awaits its old worker
			t.orphaned = false
		case now < t.until || len(gone) == maxLost:
			orphans = append(orphans, t)
			d.ticks.at(t.until, tick)
		default:
			t.orphaned = false
			gone = append(gone, t)
		}
	}
	clear(d.orphans[len(orphans):])
	d.orphans = orphans
	if len(gone) > 0 {
		d.lose(gone)
	}
}

// lose commits that the workers of the given runs are gone. After the commit, it queues the runs for other workers.
func (d *dispatcher) lose(gone []*task) {
	list, until := make([]runop.Lost, len(gone)), make([]int64, len(gone))
	for i, t := range gone {
		list[i], until[i] = runop.Lost{Number: t.number, Advance: t.advance}, t.until
	}
	d.node.Enqueue(ops.LoseRuns, runop.EncodeLose(list), func(err *event.Error) {
		d.inbox.Add(func() {
			for i, t := range gone {
				switch {
				case d.tasks[t.number] != t || t.until != until[i]: // the task is gone, or was reassigned
				case err != nil: // try again at the next tick
					d.markOrphan(t, t.until)
				default:
					t.until = 0
					d.enqueue(t)
					if !t.ready {
						delete(d.tasks, t.number)
					}
				}
			}
		})
	})
}
