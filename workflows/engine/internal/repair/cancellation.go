package repair

import (
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// This file decides how a canceled child continues when its parent is retried. If the child has cleaned up, it starts
// from the beginning, with new effect ids. If it has only stopped, it has undone nothing, and continues from the point
// before its cancellation.

// cancellation reads the history of a canceled run, to find out whether its code cleaned up or only stopped.
type cancellation struct {
	before  event.Revision // the last event before the cancel, or 0 if there is no cancel
	time    time.Time
	asked   uint64          // the highest sequence number before the cancel
	exact   bool            // true if the number above also covers the steps that were running
	cleanup map[uint64]bool // operations that began after the cancel and were not canceled
}

// add processes the next history event. It also takes the revision of the previous event, not counting events that a
// replay ignores.
func (c *cancellation) add(last event.Revision, e *event.Event) {
	kind := strings.TrimPrefix(e.Type, run.HistoryPrefix)
	if kind == run.KindCancelRequested && c.before == 0 {
		c.before, c.time, c.cleanup = last, e.Time, map[uint64]bool{}
	}
	for call := range ids.CallsOf(e) {
		c.exact = c.exact || c.before == 0
		c.addOperation(call.Seq)
	}
	switch {
	case kind == run.KindReset && c.before != 0:
		c.cleanup[0] = true // The reset may have removed cleanup work, so assume that there was some.
	case kind == run.KindTimerCanceled, kind == run.KindEventDropped:
		delete(c.cleanup, jsonread.NumberOf(e.Data, "seq"))
	case outcomes[kind], openings[kind] != "":
		r := history.ReadRecord(e.Data)
		c.addOperation(r.Seq)
		begunBefore := !c.exact && !r.Started.IsZero() && r.Started.Before(c.time)
		if begunBefore || kind == run.KindStepFailed && r.ErrorType == run.ErrorCanceled {
			delete(c.cleanup, r.Seq)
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
func (c *cancellation) onlyStopped(r *rows.Run) bool {
	// Only the history of a run with hashed effect ids (MarkHashed) lists running steps. Any other run may have been
	// stopped in a cleanup step that its history does not show.
	known := r.Status == rows.StatusCanceled || r.Status != rows.StatusRunning && r.Marked(rows.MarkHashed)
	return known && c.before != 0 && len(c.cleanup) == 0
}

// takeBack plans the retry as if the run had not been canceled. It removes the cancel from the work that the new run
// takes over, together with the timers and waits that followed the cancel.
func (c *cancellation) takeBack(open *openWork) {
	open.canceling = false
	open.later = slices.DeleteFunc(open.later, func(e rows.Entry) bool { return string(e.Kind) == run.KindCancelRequested })
	for _, o := range open.ops {
		o.closed = o.closed || o.seq > c.asked && o.sort != sortStep
	}
}

// failuresAroundCancel returns the failures that a retry discards together with the cancel. These are the failures after
// the cancel, and those before it to which the code had not reacted yet. Each of them would fail the new run at once.
func (n *ending) failuresAroundCancel() (list []failedWork) {
	for i, f := range n.failures {
		reaction := n.cutAfter(f.revision)
		unseen := i >= n.quiet && f.kind != run.KindWorkerLost && (reaction == 0 || reaction >= n.cancel.before)
		if f.revision > n.cancel.before || unseen {
			list = append(list, f)
		}
	}
	return list
}

// isTimeout reports whether a cancel request comes from the run's timeout, and so is nobody's decision.
func isTimeout(cancel *event.Event) bool { return jsonread.Member(cancel.Data, "timed_out").Kind != 0 }
