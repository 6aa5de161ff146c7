package workflows

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/feature"
)

// The leader prefers workers with free slots. So a worker reports its load: the number of steps that have a slot
// or wait for one. Both sides count a newly assigned run as one step until its code is called. If that estimate
// is right, the worker need not send a report.

// load tracks what the leader knows about a host's load. host.mu guards it.
type load struct {
	assigned uint64 // number of runs that were assigned in this session
	told     Load
	// tells is true once the leader is known to support load reports.
	tells bool
}

// begin is called before a session begins.
func (l *load) begin() { l.assigned, l.told = 0, Load{} }

// updateLoad updates the run's share of the worker's load: the number of its steps that have a slot or wait for one.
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

// countAssigned is called with each run that the leader gives.
func (h *host) countAssigned(a *Assign) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.load.assigned++
	h.load.tells = h.load.tells || a.Run.Feature >= feature.WorkerLoad
}

func (h *host) loadLocked() Load {
	// Also count abandoned step functions that still hold a slot.
	return Load{Slots: h.cfg.Steps, Steps: max(int(h.wanted.Load()+h.abandoned.withSlot.Load()), len(h.slots)), Assigned: h.load.assigned}
}

// tellLoad reports the worker's load to the leader, if the leader's estimate is too far off.
func (h *host) tellLoad() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.tellLoadLocked()
}

func (h *host) tellLoadLocked() {
	if h.session == nil || !h.load.tells {
		return
	}
	now, told := h.loadLocked(), h.load.told
	if told.Slots > 0 && !now.needsReport(told.Steps+int(now.Assigned-told.Assigned)) {
		return
	}
	h.load.told = now
	h.session.Send(Reply{Load: &now}) // send under mu, so that reports stay in order
}

// needsReport reports whether the leader's estimate, believed, needs a correction. It does if it is wrong about
// whether a slot is free. If all slots are taken, it does if it is off by more than an eighth.
func (l *Load) needsReport(believed int) bool {
	more, less := max(l.Steps, believed), min(l.Steps, believed)
	return more >= l.Slots && (less < l.Slots || (more-less)*8 > more)
}

// The values of task.state.
const (
	taskWaits int32 = iota // the task waits for a slot
	taskBegun
	taskWithdrawn
)

// acquire waits for a slot, and reports whether the step can begin.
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
	if !t.state.CompareAndSwap(taskWaits, taskBegun) {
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
	t.began = t.r.h.clock.now()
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
	case <-late:
		t.report(nil, timeoutError(timeoutScheduleToStart))
	case <-over:
		t.report(nil, timeoutError(timeoutScheduleToClose))
	case <-t.ctx.Done():
		t.report(nil, context.Cause(t.ctx))
	}
	return false
}

// freeSlot releases the task's slot, if the task still holds one.
func (t *task) freeSlot() {
	if t.hasSlot.Swap(false) {
		<-t.r.h.slots
		t.r.h.tellLoad()
	}
}

// isMovable reports whether another worker can begin the step instead.
func (t *task) isMovable() bool {
	// An at-most-once step cannot move, because the history already records its start. A task with a local
	// backoff (after) cannot move, because its last failure is not in the history.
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

// giveBack releases runs whose steps all wait for a slot, the oldest first.
func (h *host) giveBack(g *GiveBack) {
	h.mu.Lock()
	var runs []*live
	for _, r := range h.runs {
		if r.waits.Load() > 0 && slices.Contains(g.Workflows, Workflow{r.run.Type, r.run.Version}) {
			runs = append(runs, r)
		}
	}
	h.mu.Unlock()
	slices.SortFunc(runs, func(a, b *live) int { return cmp.Compare(a.run.Number, b.run.Number) })
	releaseInOrder(runs, g.Most)
}

// releaseInOrder releases up to the given number of runs, in the order of the list. Each run decides on its own
// goroutine, and then passes the rest of the list on.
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
