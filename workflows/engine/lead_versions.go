package engine

import (
	"cmp"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

const (
	// withdrawnAfter is how long the version of new runs may be without a worker, while an
	// earlier one has some, before new runs begin with that: workers may just be restarted.
	withdrawnAfter = 30 * time.Second
	// moveEvery is how often the leader looks for runs that can begin with another version, and
	// maxMoved how many it moves in one operation.
	moveEvery = time.Second
	maxMoved  = 1000
	// refusalTime is more than a stopping worker takes to give back a run that it was just
	// given.
	refusalTime = time.Second
)

// versions are those of all workflows, for the leader. It tells the cluster which of them
// workers serve.
type versions struct {
	of        map[string]*served
	supported bool     // the cluster knows the operations
	asked     int      // of these are under way
	kept      []uint64 // runs that the cluster is to be told to leave with their version
	moves     dueTime  // of movable runs
}

// served are the versions of one workflow.
type served struct {
	rows.NewRuns
	highest uint32         // that is defined
	workers map[uint32]int // sessions, by version
	// missing is since when the version of new runs has no worker, while an earlier one has; 0:
	// it is not so. A new leader begins to count anew, and nothing counts while all are away.
	missing int64
	// expected: the version of new runs was defined a moment ago, and no worker of it has come.
	expected bool
}

func (v *versions) get(typ string) *served {
	s := v.of[typ]
	if s == nil {
		s = &served{workers: map[uint32]int{}}
		v.of[typ] = s
	}
	return s
}

// load reads the versions that the cluster was told.
func (v *versions) load(view *core.View) error {
	for b, err := range Definitions(view) {
		if err != nil {
			return err
		}
		d, err := runop.DecodeDefinition(b)
		if err != nil {
			return rows.ErrCorrupt
		}
		n, err := rows.ViewNewRuns(view, d.Name)
		if err != nil {
			return err
		}
		v.changed(note.Versions{Type: string(d.Name), Highest: d.Version, NewRuns: n})
		v.get(string(d.Name)).expected = false // it is not new
	}
	return nil
}

func (v *versions) changed(n note.Versions) {
	s := v.get(n.Type)
	if n.Highest > s.highest {
		s.missing, s.expected = 0, true
	} else if n.Served != s.Served {
		s.expected = false
	}
	s.highest, s.NewRuns = n.Highest, n.NewRuns
}

func (v *versions) joined(worker *Session) {
	for _, of := range worker.workflows {
		v.get(of.Type).workers[of.Version]++
	}
}

func (v *versions) left(worker *Session) {
	for _, of := range worker.workflows {
		s := v.get(of.Type)
		s.workers[of.Version]--
		if s.workers[of.Version] == 0 {
			delete(s.workers, of.Version)
		}
	}
}

// keep lets a run stay with its version: its worker is gone, and may have called the code.
func (v *versions) keep(t *task) {
	t.free = false
	v.kept = append(v.kept, t.number)
}

// next returns which version the cluster is to be told; 0: it knows. due is when that may change
// though nothing else does; 0: it will not.
func (s *served) next(now int64) (version uint32, due int64) {
	newest := uint32(0)
	for version := range s.workers {
		if version <= s.highest { // else its definition is on its way
			newest = max(newest, version)
		}
	}
	wait := withdrawnAfter
	if s.expected {
		wait = adoptionTime
	}
	switch {
	case newest == 0:
		s.missing = 0
		return 0, 0
	case newest >= cmp.Or(s.Served, s.highest):
		s.missing, s.expected = 0, false
	case s.missing == 0:
		s.missing = now
		return 0, now + int64(wait)
	case now-s.missing < int64(wait):
		return 0, s.missing + int64(wait)
	}
	if newest == s.Served {
		return 0, 0
	}
	return newest, 0
}

// updateVersions tells the cluster which versions workers serve now, and moves runs that wait for
// others.
func (d *dispatcher) updateVersions(now int64) {
	v := &d.versions
	if !v.supported {
		view := d.node.View()
		v.supported = view.Feature >= feature.WorkflowVersions
		view.Close()
	}
	if !v.supported {
		d.ticks.changed(tick) // nobody tells when it is raised
	}
	if !v.supported || v.asked > 0 { // its outcome is a change
		return
	}
	if n := min(len(v.kept), maxMoved); n > 0 {
		kept := v.kept[:n:n]
		v.kept = v.kept[n:]
		d.proposeVersionOp(ops.MoveRuns, (&runop.Move{Runs: kept, Keep: true}).Encode(), func(err *event.Error) {
			if err != nil {
				v.kept = append(v.kept, kept...)
			}
		})
		return // before any is moved
	}
	for typ, s := range v.of {
		next, due := s.next(now)
		if due != 0 {
			d.ticks.at(due, tick)
		}
		if next != 0 {
			if before := cmp.Or(s.Served, s.highest); next != before {
				d.logger.Info("new runs begin with another version", "workflow", typ, "version", next, "before", before)
			}
			d.proposeVersionOp(ops.ServeVersion, runop.Version{Type: []byte(typ), Version: next, Highest: s.highest}.Encode(), nil)
		}
	}
	if v.asked == 0 && v.moves.begin(now) {
		if runs := d.movable(); len(runs) > 0 {
			d.proposeVersionOp(ops.MoveRuns, (&runop.Move{Runs: runs}).Encode(), nil)
		}
	}
}

// proposeVersionOp has an operation executed; done may be nil.
func (d *dispatcher) proposeVersionOp(op uint32, body []byte, done func(*event.Error)) {
	d.versions.asked++
	d.node.Enqueue(op, body, func(err *event.Error) {
		d.inbox.Add(func() {
			d.versions.asked--
			if done != nil {
				done(err)
			}
		})
	})
}

// movable returns runs that wait for a version without workers, though nobody asked for it, and
// could begin with that of new runs, which has some.
func (d *dispatcher) movable() []uint64 {
	var runs []uint64
	for of, q := range d.queues {
		s := d.versions.get(of.Type)
		to := s.Version(s.highest)
		if to == of.Version || s.workers[to] == 0 || s.workers[of.Version] > 0 {
			continue
		}
		for _, t := range q.tasks {
			if len(runs) == maxMoved {
				return runs
			}
			if t.free && t.queued == q && d.waits(t) {
				runs = append(runs, t.number)
			}
		}
	}
	return runs
}

// unbegunOf returns the runs of a version that have no worker and of which nothing is recorded,
// the first started first.
func (d *dispatcher) unbegunOf(of workflows.Workflow) []uint64 {
	var runs []uint64
	for number, t := range d.tasks {
		if t.of == of && t.isMovable() {
			runs = append(runs, number)
		}
	}
	slices.Sort(runs)
	return runs
}

// isMovable reports whether a person may move a run: it may be paused.
func (t *task) isMovable() bool { return t.unbegun && t.ready && t.holder == nil && t.until == 0 }
