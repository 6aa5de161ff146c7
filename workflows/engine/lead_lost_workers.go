package engine

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

const (
	// adoptionTime is how long a new leader waits for workers to show the runs that they have
	// from the one before, and how long a worker whose session broke may take to be back.
	adoptionTime = 2 * time.Second
	// silence is the time after which a silent worker is lost.
	silence = 10 * time.Second
	// maxLost is how many runs are noted as lost in one operation.
	maxLost = 1000
)

// markOrphan gives a task without its worker until then to find it again.
func (d *dispatcher) markOrphan(t *task, until int64) {
	t.holder, t.until = nil, until
	if !t.orphaned {
		t.orphaned = true
		d.orphans = append(d.orphans, t)
	}
}

// endSilent ends the sessions of workers that say nothing any more.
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

// loseOrphans gives up on the workers of tasks that were alone for long enough.
func (d *dispatcher) loseOrphans(now int64) {
	orphans := d.orphans[:0]
	var gone []*task
	for _, t := range d.orphans {
		switch {
		case d.tasks[t.number] != t || t.holder != nil || t.until == 0: // it is over, or has one again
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

// lose notes that tasks have lost the worker which they had, before they are given to
// another.
func (d *dispatcher) lose(gone []*task) {
	list, until := make([]runop.Lost, len(gone)), make([]int64, len(gone))
	for i, t := range gone {
		list[i], until[i] = runop.Lost{Number: t.number, Advance: t.advance}, t.until
	}
	d.node.Enqueue(ops.LoseRuns, runop.EncodeLose(list), func(err *event.Error) {
		d.inbox.Add(func() {
			for i, t := range gone {
				switch {
				case d.tasks[t.number] != t || t.until != until[i]: // it has had another since
				case err != nil: // at the next tick again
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
