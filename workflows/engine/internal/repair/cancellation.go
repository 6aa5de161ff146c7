package repair

import (
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// When its parent is retried, a canceled child that has cleaned up starts from the beginning, with new effect ids. A
// child that only stopped has undone nothing, so it continues from the point before its cancel.

// cancellation reads a history, and finds out whether a cancel made the code do more than stop.
type cancellation struct {
	before  event.Revision // the last event before the cancel; 0: there is no cancel
	time    time.Time
	asked   uint64          // the highest sequence number before the cancel
	exact   bool            // true if asked includes the steps that were running
	cleanup map[uint64]bool // operations that began after the cancel and were not canceled
}

// add processes the next event. last is the revision of the previous event that a replay reads.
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
		c.cleanup[0] = true // The reset may have removed cleanup work, so assume that there was some.
	case kind == workflows.KindTimerCanceled, kind == workflows.KindEventDropped:
		delete(c.cleanup, jsonread.NumberOf(e.Data, "seq"))
	case outcomes[kind], openings[kind] != "":
		r := history.ReadRecord(e.Data)
		c.addOperation(r.Seq)
		begunBefore := !c.exact && !r.Started.IsZero() && r.Started.Before(c.time)
		if begunBefore || kind == workflows.KindStepFailed && r.ErrorType == workflows.ErrorCanceled {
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
	// A run with counted ids may have been cut off in a step that its history does not name.
	known := r.Status == rows.StatusCanceled || r.Status != rows.StatusRunning && r.Marked(rows.MarkHashed)
	return known && c.before != 0 && len(c.cleanup) == 0
}

// takeBack removes the cancel from the open work, with the timers and waits that followed it.
func (c *cancellation) takeBack(open *openWork) {
	open.canceling = false
	open.later = slices.DeleteFunc(open.later, func(e rows.Entry) bool { return string(e.Kind) == workflows.KindCancelRequested })
	for _, o := range open.ops {
		o.closed = o.closed || o.seq > c.asked && o.sort != sortStep
	}
}
