package engine

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Each node keeps counts of the runs in memory. It scans the rows once, and then updates the counts from the state
// machine's change notifications (notes).
//
// Runs keep changing during the scan, and each change must be counted once. The scan reads one piece (a range of run
// numbers) at a time, each from a new snapshot of the state.
//
// A notification is counted only if the scan read the run before that change. The scan itself sees every other change,
// because a change is visible before its notification is delivered.
const (
	pieceRuns = 2000
	// piecePause is the sleep between two batches of the scan that counts the runs. It leaves CPU time for
	// the node's other work.
	piecePause = 2 * time.Millisecond
)

// byStanding has one counter for each rows.Standing (a run's status, or paused). Index 0 stands for a run that does
// not exist, and its counter is ignored.
type byStanding [rows.StandingPaused + 1]atomic.Int64

// counts has the run counters of a node.
type counts struct {
	tally atomic.Pointer[tally] // the counts for the node's current state
	begun chan struct{}         // wakes Engine.Count when the runs must be counted from scratch
	// These fields count the runs that started, completed and failed in the Raft entries that this node has applied.
	started, completed, failed atomic.Uint64
}

// tally counts the runs in the node's replicated state. A new tally starts whenever a state is opened.
type tally struct {
	opened uint64 // the last applied Raft index when the state was opened
	// This value is 0 until the initial scan of the runs is complete. It is then 1 + the Raft index at which the scan
	// read its last batch. Changes from that index on are counted without locking mu.
	exact  atomic.Uint64
	byType atomic.Pointer[map[string]*byStanding] // copy-on-write: the map is replaced, never modified

	// mu guards the list of scanned ranges (pieces) and the replacement of byType. Lock mu before opening the snapshot
	// in which a range is counted.
	mu     sync.Mutex
	pieces []piece
}

// piece is a range of run numbers that the scan counts in one batch. It starts where the previous piece ends, so only
// its exclusive upper bound is stored.
type piece struct {
	below uint64
	index uint64 // the Raft index of the snapshot in which this range was counted
}

func (c *counts) opened(v *core.View) error {
	t := &tally{opened: v.Index}
	t.byType.Store(&map[string]*byStanding{})
	first, _, err := rows.StartedFrom(v, 0, false)
	if first == 0 && err == nil {
		t.pieces = []piece{{math.MaxUint64, v.Index}}
		t.exact.Store(v.Index + 1)
	}
	c.tally.Store(t)
	wakeup.Send(c.begun)
	return nil // if a row is corrupt, Count gets the same error and logs it
}

func (c *counts) observe(index uint64, notes []any) {
	t := c.tally.Load()
	if t == nil {
		return
	}
	for _, n := range notes {
		switch n := n.(type) {
		case note.Run:
			if n.Was != n.Is {
				t.move(index, n.Number, n.Type, n.Was, n.Is)
				c.moved(n.Was, n.Is)
			}
		case note.Forgotten:
			t.move(index, n.Number, n.Type, n.Was, 0)
		}
	}
}

func (c *counts) moved(was, is rows.Standing) {
	if was == 0 {
		c.started.Add(1)
	}
	switch rows.Status(is) {
	case rows.StatusCompleted:
		c.completed.Add(1)
	case rows.StatusFailed, rows.StatusTimedOut:
		c.failed.Add(1)
	}
}

func (t *tally) move(index, number uint64, typ string, was, is rows.Standing) {
	if exact := t.exact.Load(); (exact == 0 || index < exact) && !t.missed(index, number) {
		return
	}
	of := t.of(typ)
	of[was].Add(-1)
	of[is].Add(1)
}

// missed reports whether the initial scan has counted a run in its state before the given Raft index. If so, the scan
// has missed the change at that index, and the caller must count it.
func (t *tally) missed(index, number uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	i, _ := slices.BinarySearchFunc(t.pieces, number+1, func(p piece, below uint64) int { return cmp.Compare(p.below, below) })
	return i < len(t.pieces) && t.pieces[i].index < index
}

func (t *tally) of(typ string) *byStanding {
	if of := (*t.byType.Load())[typ]; of != nil {
		return of
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	next := maps.Clone(*t.byType.Load())
	if next[typ] == nil {
		next[typ] = new(byStanding)
	}
	t.byType.Store(&next)
	return next[typ]
}

// countPiece counts one batch of runs, of about the given size, starting at the given run number. It returns the run
// number at which the next batch starts.
func (t *tally) countPiece(view func() *core.View, from uint64, size int) (below uint64, err error) {
	v := view()
	if v.Index < t.opened { // readers still see the state that is being replaced
		v.Close()
		return from, nil
	}
	below, err = eachRun(v, from, math.MaxUint64, size, nil)
	v.Close()
	if err != nil {
		return from, err
	}
	t.mu.Lock()
	v = view()
	t.pieces = append(t.pieces, piece{below, v.Index})
	t.mu.Unlock()
	defer v.Close()
	_, err = eachRun(v, from, below, math.MaxInt, func(r *rows.Run) { t.of(string(r.Type))[r.Standing()].Add(1) })
	if err == nil && below == math.MaxUint64 {
		t.exact.Store(v.Index + 1)
	}
	return below, err
}

// eachRun visits a limited number (most) of the runs in the range [from, below). It calls f for each, unless f is nil.
// It returns the number of the next run, or the end of the range if no run is left.
func eachRun(v *core.View, from, below uint64, most int, f func(*rows.Run)) (uint64, error) {
	it := v.Scan(rows.Table, rows.NumberKey(rows.KindRun, from), rows.NumberKey(rows.KindRun, below), false)
	defer it.Close()
	for ; it.Next(); most-- {
		if most == 0 {
			return rows.LastNumber(it.Key()), nil
		}
		if f == nil {
			continue
		}
		r, err := rows.ParseRun(rows.LastNumber(it.Key()), it.Value())
		if err != nil {
			return 0, err
		}
		f(r)
	}
	return below, it.Err()
}

// Count counts the runs whenever the node opens or replaces its state, until ctx ends. Every node runs it.
func (e *Engine) Count(ctx context.Context, view func() *core.View) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-e.counts.begun:
		}
		t := e.counts.tally.Load()
		for from := uint64(0); t.exact.Load() == 0 && t == e.counts.tally.Load() && ctx.Err() == nil; time.Sleep(piecePause) {
			var err error
			if from, err = t.countPiece(view, from, pieceRuns); err != nil {
				e.logger.Warn("the runs are not counted", "error", err)
				break
			}
		}
	}
}

// RunCount is the number of runs with the same workflow, status and paused flag.
type RunCount struct {
	Type   string
	Status run.Status
	Paused bool
	Runs   uint64
}

// Counts returns the nonzero run counts, sorted by workflow and status. The second result is false while the node is
// still counting. The counts may then be too low.
func (e *Engine) Counts() (list []RunCount, complete bool) {
	t := e.counts.tally.Load()
	if t == nil {
		return nil, false
	}
	complete = t.exact.Load() != 0
	byType := *t.byType.Load()
	for _, typ := range slices.Sorted(maps.Keys(byType)) {
		add := func(s rows.Standing, of rows.Status) {
			if n := byType[typ][s].Load(); n > 0 {
				list = append(list, RunCount{typ, rows.Statuses[of], s == rows.StandingPaused, uint64(n)})
			}
		}
		add(rows.Standing(rows.StatusRunning), rows.StatusRunning)
		add(rows.StandingPaused, rows.StatusRunning)
		for s := rows.StatusCompleted; s <= rows.StatusContinued; s++ {
			add(rows.Standing(s), s)
		}
	}
	return list, complete
}

// Totals returns how many runs have started, completed and failed. A timeout counts as a failure. The numbers cover the
// Raft entries that this node has applied since it started.
func (e *Engine) Totals() (started, completed, failed uint64) {
	return e.counts.started.Load(), e.counts.completed.Load(), e.counts.failed.Load()
}
