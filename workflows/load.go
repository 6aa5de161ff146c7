package workflows

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/feature"
)

// The leader gives runs to workers with free slots first, so a worker tells how many steps have a
// slot or want one. A run counts as one step until its code was called, which is how the leader
// takes it. Where that was right there is nothing to tell.

// load is how busy a host is, and the load that its leader was told; of host.mu.
type load struct {
	assigned uint64 // runs, in the session
	told     Load
	// tells: the leader is known to understand it.
	tells bool
}

// begin is called before a session begins.
func (l *load) begin() { l.assigned, l.told = 0, Load{} }

// weigh counts the steps of a run that have a slot or want one.
func (r *live) weigh() {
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
	// A function that goes on though its run does not wait for it any more has a slot too.
	return Load{Slots: h.cfg.Steps, Steps: max(int(h.wanted.Load()+h.abandoned.withSlot.Load()), len(h.slots)), Assigned: h.load.assigned}
}

// tellLoad tells the leader how busy the worker is, if it would else be wrong about free slots.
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
	if told.Slots > 0 && !now.isNews(told.Steps+int(now.Assigned-told.Assigned)) {
		return
	}
	h.load.told = now
	h.session.Send(Reply{Load: &now}) // under mu: the last one that is sent is the last that holds
}

// isNews reports whether a leader that takes the load for so many steps has to know it: it would
// be wrong about free slots, or by more than an eighth.
func (l *Load) isNews(believed int) bool {
	more, less := max(l.Steps, believed), min(l.Steps, believed)
	return more >= l.Slots && (less < l.Slots || (more-less)*8 > more)
}

// Whether a step has begun.
const (
	taskWaits int32 = iota // for a slot
	taskBegun
	taskWithdrawn
)

// acquire waits for a slot, and reports whether the step can begin.
func (t *task) acquire() bool {
	if t.attached { // it runs already, with a slot or without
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

// freeSlot gives back the slot of a task, unless it has.
func (t *task) freeSlot() {
	if t.hasSlot.Swap(false) {
		<-t.r.h.slots
		t.r.h.tellLoad()
	}
}

// isMovable reports whether another worker can begin the step instead.
func (t *task) isMovable() bool {
	// Of a step with one attempt the history says already that it has begun. One that waits for
	// its next attempt here does so because its failure is not in the history.
	return t.state.Load() != taskBegun && t.after == 0 && !t.step.once()
}

// drain begins nothing more for the run. A step that waits for a slot has not begun.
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

// releaseInOrder releases up to most runs. Each run decides in its own turn, and then asks the next run.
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
