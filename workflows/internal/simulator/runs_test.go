package simulator

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// seenRun is a run as a person saw it last.
type seenRun struct {
	engine.Run
	details   engine.Details
	flow      *part
	history   []event.Recorded
	listed    bool // as unresolved
	forgotten bool
}

func (r *seenRun) String() string { return fmt.Sprintf("%s/%d", r.flow.label, r.Number) }

func (r *seenRun) is(statuses ...workflows.Status) bool { return slices.Contains(statuses, r.Status) }

// events returns the events of some kinds in the history.
func (r *seenRun) events(kinds ...string) []event.Recorded {
	return where(r.history, func(e event.Recorded) bool { return slices.Contains(kinds, e.Type[len(workflows.HistoryPrefix):]) })
}

// resultAt returns where the history says that some work has succeeded, also in a child; 0: nowhere.
func (r *seenRun) resultAt(work *part) event.Revision {
	for _, e := range r.events(workflows.KindStepCompleted, workflows.KindStepResolved, workflows.KindChildCompleted) {
		var data struct{ Result json.RawMessage }
		if json.Unmarshal(e.Data, &data) == nil && bytes.Contains(data.Result, []byte(strconv.Quote(work.label))) {
			return e.Revision
		}
	}
	return 0
}

func (r *seenRun) hasResult(work *part) bool { return r.resultAt(work) != 0 }

// hasEnded reports whether some work has succeeded, or failed for good, up to a revision.
func (r *seenRun) hasEnded(work *part, to event.Revision) bool {
	if at := r.resultAt(work); at != 0 {
		return at <= to
	}
	failed := false
	for _, e := range r.events(workflows.KindStepFailed, workflows.KindChildFailed, workflows.KindReset) {
		var step run.StepRecord
		switch {
		case e.Revision > to || json.Unmarshal(e.Data, &step) != nil:
		case e.Type == workflows.HistoryPrefix+workflows.KindReset:
			failed = false
		case step.Error != nil && string(step.Error.Details) == strconv.Quote(work.label):
			failed = step.RetryIn == "" && !step.Blocks
		}
	}
	return failed
}

// isUnderWay reports whether the history has the id of a call, but no outcome of its step.
func (r *seenRun) isUnderWay(c call) bool {
	var seq uint64
	for _, e := range r.history {
		for recorded := range ids.CallsOf(&e.Event) {
			if ids.Step(r.ID, recorded.Hash) == c.id {
				seq = recorded.Seq
			}
		}
	}
	outcomes := r.events(workflows.KindStepCompleted, workflows.KindStepResolved, workflows.KindStepFailed)
	return seq != 0 && !slices.ContainsFunc(outcomes, func(e event.Recorded) bool {
		var step struct{ Seq uint64 }
		return json.Unmarshal(e.Data, &step) == nil && step.Seq == seq
	})
}

// lastReset returns the retry or reset that has made the run, or the zero value.
func (r *seenRun) lastReset() (last run.ResetRecord) {
	if resets := r.events(workflows.KindReset); len(resets) > 0 {
		_ = json.Unmarshal(resets[len(resets)-1].Data, &last) // the cluster wrote it
	}
	return last
}

func copyRuns(runs []*seenRun) (copies []*seenRun) {
	for _, r := range runs {
		copies = append(copies, new(*r))
	}
	return copies
}

// look brings w.runs up to date.
func (w *world) look() {
	v := w.hooks.Node.View()
	defer v.Close()
	known, _, err := engine.List(v, time.Now(), "", 1000, "")
	w.must(err)
	unresolved, _, err := engine.List(v, time.Now(), "unresolved = true", 1000, "")
	w.must(err)
	for _, r := range w.runs {
		r.forgotten = true
	}
	for _, now := range slices.Backward(known) {
		r := w.update(now.Run)
		r.details, err = engine.DetailsOf(v, r.Number, !isRunning(r))
		w.must(err)
	}
	for _, now := range unresolved {
		w.run(now.Number).listed = true
	}
	slices.SortFunc(w.runs, func(a, b *seenRun) int { return cmp.Compare(a.Number, b.Number) })
}

func (w *world) update(now engine.Run) *seenRun {
	r := w.run(now.Number)
	if r == nil {
		r = new(seenRun)
		w.runs = append(w.runs, r)
	}
	before := r.Run
	r.Run = now
	r.listed, r.forgotten = false, false
	if !slices.Equal(before.History, now.History) {
		r.history = w.cluster.Recorded(now.Number)
	}
	if r.flow == nil {
		var began struct {
			Memo  json.RawMessage
			Input runInput
		}
		w.must(json.Unmarshal(r.history[0].Data, &began))
		r.flow = w.code.flowOf(began.Memo, began.Input)
		w.noteReplaced(r)
	}
	if before.Status != now.Status || before.Paused != now.Paused {
		w.log("  %v is %s%s", r, now.Status, field("paused", now.Paused))
	}
	return r
}

// noteReplaced updates the run that next repairs. Retention may have forgotten it since the last look.
func (w *world) noteReplaced(next *seenRun) {
	from := next.lastReset().From
	if old := w.lastWhere(func(r *seenRun) bool { return fmt.Sprint(r.Number) == from }); old != nil {
		old.Next, old.listed = next.Number, false
	}
}

// run returns nil for an unknown number.
func (w *world) run(number uint64) *seenRun {
	return w.lastWhere(func(r *seenRun) bool { return r.Number == number })
}

// lastRun returns nil if the flow has not begun.
func (w *world) lastRun(flow *part) *seenRun {
	return w.lastWhere(func(r *seenRun) bool { return r.flow == flow })
}

func (w *world) lastWhere(match func(*seenRun) bool) *seenRun {
	for _, r := range slices.Backward(w.runs) {
		if match(r) {
			return r
		}
	}
	return nil
}

func (w *world) logHistories() {
	for _, r := range w.runs {
		w.log("the history of %v", r)
		for _, e := range r.history {
			w.log("  %d %s %s", e.Revision, e.Type[len(workflows.HistoryPrefix):], e.Data)
		}
	}
}

// failures returns what 'edri workflow failures' shows.
func (w *world) failures() (list engine.FailureList) {
	var err error
	stop := w.background(func(ctx context.Context) {
		list, err = w.hooks.Engine.ListFailures(ctx, w.hooks.Node.View, func(string) bool { return true })
	})
	// The call needs two turns of the leader's loop: one lists the groups, and one stores their failed steps.
	for range 2 {
		w.hooks.Settle()
		synctest.Wait()
	}
	stop()
	w.must(err)
	return list
}
