package engine

import (
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/workflows"
)

// A child that has cleaned up starts afresh, with new effect ids. One that only stopped has undone nothing,
// so it goes on from before its cancel.

// cancellation reads a history, and finds out whether a cancel made the code do more than stop.
type cancellation struct {
	before  event.Revision // the last event before the cancel; 0: there is no cancel
	time    time.Time
	asked   uint64          // the highest number of an operation before the cancel
	exact   bool            // asked includes the steps that were under way
	cleanup map[uint64]bool // later operations that were not given up
}

// add takes an event. last is the event before it that a replay reads.
func (c *cancellation) add(last event.Revision, e *event.Event) {
	kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
	if kind == workflows.KindCancelRequested && c.before == 0 {
		c.before, c.time, c.cleanup = last, e.Time, map[uint64]bool{}
	}
	for call := range ids.CallsOf(e) {
		c.exact = c.exact || c.before == 0
		c.addOperation(call.Seq)
	}
	switch {
	case kind == workflows.KindReset && c.before != 0:
		c.cleanup[0] = true // its cut may hide some
	case kind == workflows.KindTimerCanceled, kind == workflows.KindEventDropped:
		delete(c.cleanup, numberOf(e.Data, "seq"))
	case outcomes[kind], openings[kind] != "":
		r := readRecord(e.Data)
		c.addOperation(r.seq)
		begunBefore := !c.exact && !r.started.IsZero() && r.started.Before(c.time)
		if begunBefore || kind == workflows.KindStepFailed && r.errorType == workflows.ErrorCanceled {
			delete(c.cleanup, r.seq)
		}
	}
}

func (c *cancellation) addOperation(seq uint64) {
	if c.before == 0 {
		c.asked = max(c.asked, seq)
	} else if seq > c.asked {
		c.cleanup[seq] = true
	}
}

// onlyStopped reports whether a canceled run has ended without any cleanup.
func (c *cancellation) onlyStopped(r *run) bool {
	// A run with counted ids may have been cut off in a step that its history does not name.
	known := r.status == statusCanceled || r.status != statusRunning && r.marked(markHashed)
	return known && c.before != 0 && len(c.cleanup) == 0
}

// takeBack removes the cancel from the open work, with the timers and waits that followed it.
func (c *cancellation) takeBack(open *openWork) {
	open.canceling = false
	open.later = slices.DeleteFunc(open.later, func(e entry) bool { return string(e.kind) == workflows.KindCancelRequested })
	for _, o := range open.ops {
		o.closed = o.closed || o.seq > c.asked && o.sort != sortStep
	}
}

// checkNotRestarted refuses the retry of a run below a child that has started afresh, or that will do so when
// its own parent is retried. That child does the run's work again.
func (p *planner) checkNotRestarted(r, ancestor *run) error {
	if ancestor.status != statusFailed || ancestor.parent == 0 {
		return nil
	}
	if ancestor.next != 0 {
		return event.Errorf(event.CodeCheckFailed, "run %s is not needed any more: %s has started again, and repeats its work", r.name(), ancestor.id)
	}
	n, err := p.ending(ancestor, 0)
	if _, failedCleanup := n.causes(""); err != nil || !n.compensated || len(failedCleanup) > 0 {
		return err
	}
	return event.Errorf(event.CodeCheckFailed, "run %s works for %s, which has compensated and would repeat this work in its parent's retry; to repeat only this run, reset it", r.name(), ancestor.name())
}
