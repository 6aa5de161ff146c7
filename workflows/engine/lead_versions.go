package engine

import (
	"cmp"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

const (
	// withdrawnAfter is how long the leader waits before it starts new runs with an earlier workflow version. It falls
	// back only if the current version has no workers and the earlier version has some. The delay gives workers time to
	// restart.
	withdrawnAfter = 30 * time.Second
	// moveEvery is how often the leader looks for waiting runs that can begin with another workflow version. maxMoved
	// limits how many runs one operation moves to that version.
	moveEvery = time.Second
	maxMoved  = 1000
	// refusalTime is an upper bound on the time that a stopping worker needs to give back a newly assigned run.
	refusalTime = time.Second
)

// versions is the leader's record of the versions of all workflows. The leader uses it to commit which versions
// have workers.
type versions struct {
	of    map[string]*served
	asked int      // the number of operations on workflow versions that await their result
	kept  []uint64 // runs that must keep their version; this is not committed yet
	moves dueTime  // schedules the search for runs to move to another version
}

// served tracks the versions of one workflow and their workers.
type served struct {
	rows.NewRuns
	highest uint32         // the highest defined version
	workers map[uint32]int // the number of sessions for each version
	// This is the time since which the version for new runs has had no workers, while earlier versions had some. It is
	// 0 otherwise, even if the workflow has no workers at all. A leader change resets it.
	missing int64
	// This flag is true if the version for new runs was just defined, and none of its workers has connected yet.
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

// load reads the committed versions of all workflows.
func (v *versions) load(view *core.View) error {
	for b, err := range Definitions(view) {
		if err != nil {
			return err
		}
		d, err := runop.DecodeStoredDefinition(b)
		if err != nil {
			return rows.ErrCorrupt
		}
		n, err := rows.ViewNewRuns(view, d.Name)
		if err != nil {
			return err
		}
		v.changed(note.Versions{Type: string(d.Name), Highest: d.Version, NewRuns: n})
		v.get(string(d.Name)).expected = false // the version was defined before this node became leader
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

// keep prevents a run from moving to another workflow version, because its worker has left and may already have
// executed the run's code.
func (v *versions) keep(t *task) {
	t.free = false
	v.kept = append(v.kept, t.number)
}

// next returns the newest workflow version that has workers, if the leader should now commit it as the version for new
// runs. Otherwise it returns 0. The second result is the time at which to check again, or 0 if no timeout is pending.
func (s *served) next(now int64) (version uint32, due int64) {
	newest := uint32(0)
	for version := range s.workers {
		if version <= s.highest { // a higher version's definition has not been applied yet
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

// updateVersions commits, for each workflow, the newest version that has workers. It also moves runs that wait for a
// version without workers to the version for new runs (see movable).
func (d *dispatcher) updateVersions(now int64) {
	v := &d.versions
	if v.asked > 0 { // an operation in flight causes another tick when it completes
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
		return // first commit that these runs keep their version, before any run is moved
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

// proposeVersionOp submits an operation on workflow versions to the Raft log. The leader's loop later passes the result
// to the done callback, which may be nil.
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

// movable returns the waiting runs that should switch to the workflow version for new runs. A run qualifies if that
// version has workers and the run's own version has none. A run whose start requested a specific version never
// qualifies.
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

// unbegunOf returns the runs of a version that have no worker and whose code has recorded nothing, oldest first.
func (d *dispatcher) unbegunOf(of run.Workflow) []uint64 {
	var runs []uint64
	for number, t := range d.tasks {
		if t.of == of && t.isMovable() {
			runs = append(runs, number)
		}
	}
	slices.Sort(runs)
	return runs
}

// isMovable reports whether a person may move the run to another version. Paused runs can be moved too.
func (t *task) isMovable() bool { return t.unbegun && t.ready && t.holder == nil && t.until == 0 }
