package workflows

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/run"
)

// The leader prefers workers with free slots. A slot is room for one running step. So a worker reports its
// load: the number of steps that have a slot or wait for one. Both sides count a newly assigned run as one
// step until its code is called. If that estimate is right, the worker need not send a report.

// load tracks what the leader knows about a worker's load. host.mu guards it.
type load struct {
	assigned uint64 // number of runs that were assigned in this session
	told     run.Load
}

// begin resets the counts before a new session with the leader.
func (l *load) begin() { l.assigned, l.told = 0, run.Load{} }

// updateLoad updates the run's share of the worker's load: the number of its steps that are running or waiting to run.
func (r *live) updateLoad() {
	steps := r.steps
	switch {
	case r.gone:
		steps = 0
	case r.m != nil:
		steps = r.m.underway
	}
	r.h.wanted.Add(int64(steps - r.steps))
	r.steps = steps
}

// countAssigned counts a run that the leader has assigned, for the worker's load reports.
func (h *host) countAssigned() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.load.assigned++
}

func (h *host) loadLocked() run.Load {
	// Also count step functions that no run waits for any more, if they still count toward Config.Steps.
	return run.Load{Slots: h.cfg.Steps, Steps: max(int(h.wanted.Load()+h.abandoned.withSlot.Load()), len(h.slots)), Assigned: h.load.assigned}
}

// tellLoad reports the worker's load to the leader, if the leader's estimate is too far off.
func (h *host) tellLoad() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.tellLoadLocked()
}

func (h *host) tellLoadLocked() {
	if h.session == nil {
		return
	}
	now, told := h.loadLocked(), h.load.told
	if told.Slots > 0 && !now.NeedsReport(told.Steps+int(now.Assigned-told.Assigned)) {
		return
	}
	h.load.told = now
	h.session.Send(run.Reply{Load: &now}) // send under mu, so that reports stay in order
}

// These values of task.state say whether an attempt still waits, has begun, or was withdrawn before it began.
const (
	taskWaits int32 = iota // the step waits until the worker has room for it
	taskBegun
	taskWithdrawn
)

// acquire waits for a slot (room for one running step), and then until the step's id is stored. It reports whether the
// step can begin.
func (t *task) acquire() bool {
	if t.attached { // the attempt is already running, so take a slot only if one is free
		select {
		case t.r.h.slots <- struct{}{}:
			t.hasSlot.Store(true)
		default:
		}
		return true
	}
	if !t.awaitSlot() {
		return false
	}
	t.hasSlot.Store(true)
	if !t.awaitStoredID() || !t.state.CompareAndSwap(taskWaits, taskBegun) {
		t.freeSlot()
		return false
	}
	return true
}

func (t *task) awaitSlot() bool {
	slots := t.r.h.slots
	select {
	case slots <- struct{}{}:
		return true
	default:
	}
	t.r.waits.Add(1)
	defer t.r.waits.Add(-1)
	t.began = t.r.h.clock.Now()
	var late, over <-chan time.Time
	if d := t.step.options.ScheduleToStart; d > 0 {
		late = time.After(d)
	}
	if d := t.step.options.ScheduleToClose; d > 0 {
		over = time.After(t.asked.Add(d).Sub(t.began))
	}
	var ofAbandoned <-chan struct{}
	if t.step.once() {
		ofAbandoned = t.r.h.abandoned.slots
	}
	select {
	case slots <- struct{}{}:
		return true
	case <-ofAbandoned:
		return true
	case <-t.hostStops():
		t.postpone()
	case <-late:
		t.report(nil, run.TimeoutError(timeoutScheduleToStart))
	case <-over:
		t.report(nil, run.TimeoutError(timeoutScheduleToClose))
	case <-t.ctx.Done():
		t.report(nil, context.Cause(t.ctx))
	}
	return false
}

// freeSlot makes room for another step on the worker, if this attempt still counts toward Config.Steps.
func (t *task) freeSlot() {
	if t.hasSlot.Swap(false) {
		<-t.r.h.slots
		t.r.h.tellLoad()
	}
}

// isMovable reports whether another worker can begin the step instead.
func (t *task) isMovable() bool {
	// An at-most-once step cannot move, because the history already records its start. A retry that waits
	// in this worker (task.after) cannot move, because its last failure is not in the history.
	return t.state.Load() != taskBegun && t.after == 0 && !t.step.once()
}

// drain stops the run from starting more steps, and withdraws the waiting steps that another worker can run.
func (r *live) drain() {
	r.draining = true
	for seq, t := range r.tasks {
		if t.isMovable() && t.state.CompareAndSwap(taskWaits, taskWithdrawn) {
			delete(r.tasks, seq)
			t.cancel(errGone)
		}
	}
}

// giveBack returns runs to the leader, the oldest first, if all their steps are still waiting for room on this worker.
func (h *host) giveBack(g *run.GiveBack) {
	h.mu.Lock()
	var runs []*live
	for _, r := range h.runs {
		if r.waits.Load() > 0 && slices.Contains(g.Workflows, Workflow{Type: r.run.Type, Version: r.run.Version}) {
			runs = append(runs, r)
		}
	}
	h.mu.Unlock()
	slices.SortFunc(runs, func(a, b *live) int { return cmp.Compare(a.run.Number, b.run.Number) })
	releaseInOrder(runs, g.Most)
}

// releaseInOrder returns up to the given number of runs to the leader, in the order of the list. Each run's
// goroutine decides whether that run can be returned, and then passes the rest of the list on.
func releaseInOrder(runs []*live, most int) {
	if len(runs) == 0 || most <= 0 {
		return
	}
	r := runs[0]
	skip := func() { releaseInOrder(runs[1:], most) }
	release := func() {
		for _, t := range r.tasks {
			if !t.isMovable() {
				skip()
				return
			}
		}
		r.drain()
		releaseInOrder(runs[1:], most-1)
	}
	if !r.postOr(release, skip) {
		skip()
	}
}
