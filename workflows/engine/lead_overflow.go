package engine

import (
	"maps"
	"math"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Runs wait for workers in queues, and the leader keeps only the front of each queue in memory. The other waiting runs
// are called the queue's overflow. Each has a stored row (rows.KindReady), but no in-memory record (task). The queue
// remembers the range of their run numbers, and loads them as its front shrinks.
//
// If such a row was written before this node became leader, an earlier leader may have assigned the run to a worker
// (internal/rows/ready.go). So the leader commits that the run's worker is gone, before it assigns the run again.

// maxFront is how many runs of one queue wait for a worker in memory. Further runs wait only on disk. Runs that are
// loaded from disk may exceed this limit by a fifth, so that new runs cannot starve them.
const maxFront = 10_000

// overflows tracks, across all queues, the runs that wait for a worker on disk because too many already wait in memory.
type overflows struct {
	front int  // how many waiting runs a queue keeps in memory: maxFront, except in tests
	used  bool // this leader has left some waiting run on disk
	// The first value is the state's last timestamp before this node became leader. The second is the deadline for
	// workers to report the runs that they already hold.
	began, adoptUntil int64
	// counts has the numbers of runs that need a worker, whether they are in memory or only on disk.
	counts map[demandOf]int
	// moving counts the active MoveRuns calls for each workflow version. Meanwhile, the refill method loads no waiting
	// runs of these versions from disk.
	moving map[run.Workflow]int
}

// demandOf is the map key for counting the runs that need a worker. It has the workflow's name and the kind of worker
// needed.
type demandOf struct {
	typ string
	rows.Demand
}

func (k demandOf) workflow() run.Workflow {
	return run.Workflow{Type: k.typ, Version: k.Version}
}

// overflow tracks the waiting runs of one queue that are not in memory.
type overflow struct {
	// The leader loads one range of run numbers (pass) from disk, in ascending order. Runs that are left on disk
	// meanwhile go into a second range (next), which it loads afterwards.
	pass, next rows.RunRange
	// suspects are runs that may have had a worker under an earlier leader. They join the queue after this leader has
	// committed that their workers are gone.
	suspects []*task
}

func (o *overflow) isEmpty() bool { return o.pass.IsEmpty() && o.next.IsEmpty() }

// piece returns how many waiting runs the leader reads from disk at a time.
func (o *overflows) piece() int { return max(o.front/10, 1) }

func (o *overflows) count(typ string, of rows.Demand, by int) {
	if !of.Ready {
		return
	}
	key := demandOf{typ, of}
	o.counts[key] += by
	if o.counts[key] == 0 {
		delete(o.counts, key)
	}
}

func (o *overflows) changed(n *note.Run) {
	if n.Demanded != n.Demands {
		o.count(n.Type, n.Demanded, -1)
		o.count(n.Type, n.Demands, +1)
	}
}

// loadReady loads the runs that need a worker. The previous leader may have assigned them, so their workers get
// adoptionTime to reconnect and claim them.
func (d *dispatcher) loadReady(v *core.View) error {
	all := rows.RunRange{From: 0, Below: math.MaxUint64}
	err := all.TakeReady(v, math.MaxInt, func(r *rows.Run, _ int64) {
		n := note.OfRun(r)
		d.overflows.count(n.Type, n.Demands, +1)
		switch q := d.queueOf(&n); {
		case n.Paused:
			d.add(n)
		case len(q.overflow.suspects) < d.overflows.front:
			q.overflow.suspects = append(q.overflow.suspects, d.add(n))
		default:
			d.spill(q, n.Number)
		}
	})
	d.overflows.began, d.overflows.adoptUntil = v.Stamp, d.node.Now()+int64(adoptionTime)
	for _, number := range slices.Sorted(maps.Keys(d.tasks)) {
		d.markOrphan(d.tasks[number], d.overflows.adoptUntil)
	}
	return err
}

func (d *dispatcher) queueOf(n *note.Run) *queue {
	return d.queue(demandOf{n.Type, n.Demands}.workflow())
}

func (d *dispatcher) spill(q *queue, number uint64) {
	d.overflows.used = true
	q.overflow.next.Include(number)
}

// spills reports whether a changed run must wait for a worker on disk, because its queue in memory is or was full. If
// so, it removes the run from memory, and remembers to load it later. The task is nil if the run is not in memory.
func (d *dispatcher) spills(t *task, n *note.Run) bool {
	if !n.Ready || t != nil && (t.holder != nil || t.until != 0 || !n.Unbegun) {
		return false
	}
	q := d.queueOf(n)
	stays := t == nil && n.Demanded.Ready
	if !stays && (len(q.tasks) < d.overflows.front || n.Paused || t != nil && (t.queued == q || t.deciding && n.Undecided)) {
		return false
	}
	delete(d.tasks, n.Number)
	d.spill(q, n.Number)
	return true
}

// refill loads one batch of waiting runs from disk into each in-memory queue that has room. It reports
// whether it read any batch.
func (d *dispatcher) refill() (read bool, _ error) {
	for of, q := range d.queues {
		o := &q.overflow
		for len(o.suspects) > 0 && (o.suspects[0].until == 0 || d.tasks[o.suspects[0].number] != o.suspects[0]) {
			o.suspects[0] = nil
			o.suspects = o.suspects[1:]
		}
		if o.isEmpty() || d.overflows.moving[of] > 0 {
			continue
		}
		d.first(q) // drops tasks that no longer wait from the head of the queue
		if len(q.tasks)+len(o.suspects) >= d.overflows.front+d.overflows.piece() {
			continue
		}
		if err := d.readOverflow(of, o); err != nil {
			return false, err
		}
		read = true
	}
	return read, nil
}

func (d *dispatcher) readOverflow(of run.Workflow, o *overflow) error {
	if o.pass.IsEmpty() {
		o.pass, o.next = o.next, rows.RunRange{}
	}
	v := d.node.View()
	defer v.Close()
	d.ticks.changed(tick)
	d.versions.moves.changed(moveEvery)
	return o.pass.TakeReady(v, d.overflows.piece(), func(r *rows.Run, stamp int64) {
		if d.tasks[r.Number] != nil || r.Is(rows.FlagPaused) || string(r.Type) != of.Type || r.Version != of.Version {
			return
		}
		t := d.add(note.OfRun(r))
		if stamp <= d.overflows.began {
			d.markOrphan(t, d.overflows.adoptUntil)
			o.suspects = append(o.suspects, t)
			return
		}
		d.enqueue(t)
		t.since = stamp
	})
}

// recall loads a waiting run from disk into memory, ahead of its turn. It is called when a worker reports that it still
// has steps of the run, which it started under an earlier leader.
func (d *dispatcher) recall(v *core.View, number uint64) error {
	if d.tasks[number] != nil {
		return nil
	}
	one := rows.RunRange{From: number, Below: number + 1}
	return one.TakeReady(v, 1, func(r *rows.Run, stamp int64) {
		if d.overflows.used && stamp <= d.overflows.began {
			d.markOrphan(d.add(note.OfRun(r)), d.overflows.adoptUntil)
		}
	})
}

// countOverflows counts the runs that need a worker but are only on disk. To do so, it iterates over all
// runs in memory.
func (d *dispatcher) countOverflows() map[demandOf]int {
	if !d.overflows.used {
		return nil
	}
	counts := maps.Clone(d.overflows.counts)
	for _, t := range d.tasks {
		counts[demandOf{t.of.Type, rows.Demand{Ready: t.ready, Paused: t.paused, Unbegun: t.unbegun, Version: t.of.Version}}]--
	}
	maps.DeleteFunc(counts, func(_ demandOf, n int) bool { return n <= 0 })
	return counts
}

// waitingInOverflows counts, for each queue, the runs that wait for a worker but are only on disk. It
// leaves out paused runs.
func (d *dispatcher) waitingInOverflows() map[run.Workflow]int {
	waiting := map[run.Workflow]int{}
	for of, n := range d.countOverflows() {
		if !of.Paused {
			waiting[of.workflow()] += n
		}
	}
	return waiting
}

// holdOverflow stops the leader from loading the waiting runs of a workflow version from disk, until the returned
// function is called.
func (d *dispatcher) holdOverflow(of run.Workflow) (release func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.overflows.moving[of]++
	return func() {
		d.inbox.Add(func() {
			d.overflows.moving[of]--
			if d.overflows.moving[of] == 0 {
				delete(d.overflows.moving, of)
			}
		})
	}
}

// unbegunInOverflow returns the runs of a workflow version that wait only on disk, and whose code has recorded no
// progress. Each call reads one batch from the given range of run numbers, and removes that batch from the range.
func (d *dispatcher) unbegunInOverflow(of run.Workflow, rest *rows.RunRange) (runs []uint64, _ error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.overflows.used || d.node.Now() < d.overflows.adoptUntil {
		*rest = rows.RunRange{}
		return nil, nil
	}
	v := d.node.View()
	defer v.Close()
	err := rest.TakeReady(v, maxMoved, func(r *rows.Run, _ int64) {
		if d.tasks[r.Number] == nil && r.Unbegun() && string(r.Type) == of.Type && r.Version == of.Version {
			runs = append(runs, r.Number)
		}
	})
	return runs, err
}
