package repair

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// oldFailures plans the retry of a run while the feature level is below feature.RetryContinues. ending.go does that at
// higher levels.
//
// It reads the history of a failed run, and finds the step failures after which the code started no new work. A retry
// can forget these failures. A replay without them reaches the same operations, so the recorded results stay valid.
//
//	step.completed 1  step.failed 2  step.completed 3   [timer.canceled 4  failed]
//	                  forgotten      asked for before   the last call: is made again
type oldFailures struct {
	list  []failedStep
	holds event.Revision // the last event before the events that the code produced in its final call
	asked uint64         // the highest number of an operation so far
	calls []request      // what the code has asked for since its last input
	more  string         // the work that followed the last failure that a retry cannot discard
	err   string         // the type of the run's error
}

// failedStep is the last attempt at a step.
type failedStep struct {
	revision event.Revision
	time     time.Time
	step     string // the step's name; empty for a lost worker
	asked    uint64 // how many operations the code had asked for
	canceled bool
}

// request is a history event in which the workflow's code has asked for something, such as a timer.
type request struct {
	kind string
	seq  uint64
}

func (f *oldFailures) add(revision event.Revision, e *event.Event) error {
	kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
	var r history.Record
	if kind != workflows.KindAttributesSet { // The JSON field names of that event come from the user.
		r = history.ReadRecord(e.Data)
	}
	switch kind {
	case workflows.KindPaused, workflows.KindResumed, workflows.KindUnhandled, workflows.KindMoved, workflows.KindIDsRecorded, workflows.KindInputChanged:
		return nil
	case workflows.KindFailed:
		f.err = r.ErrorType
		f.judge(true)
		return nil
	case workflows.KindStepStarted, workflows.KindTimerSet, workflows.KindTimerCanceled, workflows.KindRequestSent,
		workflows.KindRequestDropped, workflows.KindEventAwaited, workflows.KindEventDropped, workflows.KindChildStarted,
		workflows.KindChildCanceled, workflows.KindUpdateCompleted, workflows.KindVersionMarked, workflows.KindAttributesSet:
		f.calls = append(f.calls, request{kind, r.Seq})
		return nil
	case workflows.KindCalled:
		f.holds = revision
		return nil
	}
	f.judge(false)
	f.holds = revision
	f.seen(kind, &r)
	switch {
	case kind == workflows.KindReset:
		f.list = slices.DeleteFunc(f.list, func(l failedStep) bool { return slices.Contains(r.Failures, uint64(l.revision)) })
	case kind == workflows.KindWorkerLost:
		f.list = append(f.list, failedStep{revision: revision, time: e.Time, asked: f.asked})
	case kind == workflows.KindStepResolved && r.ErrorType != "":
		f.list = append(f.list, failedStep{revision: revision, time: e.Time, step: r.Name, asked: f.asked})
	case kind == workflows.KindStepFailed && !r.Retries && !r.Blocks:
		f.list = append(f.list, failedStep{revision, e.Time, r.Name, max(f.asked, r.Asked), r.ErrorType == workflows.ErrorCanceled})
	}
	return nil
}

// seen processes the result of an operation. If the code started the operation after a failure, a retry cannot discard
// that failure.
func (f *oldFailures) seen(kind string, r *history.Record) {
	f.asked = max(f.asked, r.Seq, r.Asked)
	for i := range f.list {
		// Older workers do not report how many operations the code had started, so use the step's start time.
		if l := &f.list[i]; r.Seq > l.asked && !r.Started.IsZero() && r.Started.Before(l.time) {
			l.asked = r.Seq
		}
	}
	f.drop(func(l failedStep) bool { return r.Seq > l.asked }, request{kind, r.Seq}, r.Name)
}

// judge removes from f.list the failures to which the workflow's code has reacted, because a retry cannot discard them.
// It examines the history events from one call of the code.
//
// Canceling an operation in the run's final call is not a reaction, because the retried run starts that operation
// again.
func (f *oldFailures) judge(last bool) {
	for _, c := range f.calls {
		f.asked = max(f.asked, c.seq)
		always := false
		switch c.kind {
		case workflows.KindVersionMarked, workflows.KindAttributesSet:
			always = true
		case workflows.KindTimerCanceled, workflows.KindRequestDropped, workflows.KindEventDropped,
			workflows.KindChildCanceled, workflows.KindUpdateCompleted:
			always = !last
		}
		f.drop(func(l failedStep) bool { return always || c.seq > l.asked }, c, "")
	}
	f.calls = f.calls[:0]
}

func (f *oldFailures) drop(over func(failedStep) bool, by request, name string) {
	ofStep := false
	f.list = slices.DeleteFunc(f.list, func(l failedStep) bool {
		ofStep = ofStep || l.step != "" && over(l)
		return over(l)
	})
	if !ofStep {
		return
	}
	f.more = by.kind
	if by.seq > 0 {
		f.more += fmt.Sprintf(" %d", by.seq)
	}
	if name != "" {
		f.more += " " + name
	}
}

// again returns the revisions of the failures that the retry discards, so that these steps run again. If a step name is
// given, it considers only that step.
func (f *oldFailures) again(run, step string) ([]event.Revision, error) {
	lost := f.err == workflows.ErrorWorkerLost || f.err == workflows.ErrorUnknown
	var found []event.Revision
	named := false
	for _, l := range f.list {
		switch {
		case l.step == "" && !lost:
			continue // The lost worker did not cause the run's error.
		case step != "" && l.step != "" && l.step != step && !l.canceled:
			continue
		}
		named = named || !l.canceled
		found = append(found, l.revision)
	}
	if named {
		return found, nil
	}
	return nil, notRetried(run, step, f.more)
}

// RetryInfo holds the data for retrying a failed run. The retry is a reset after which replays ignore the listed
// failures.
type RetryInfo struct {
	ResetInfo
	Revision event.Revision // the last revision that the retry keeps
	Failures []event.Revision
}

// Revisions returns Failures in the form that runop.Reset uses.
func (i *RetryInfo) Revisions() []uint64 {
	list := make([]uint64, len(i.Failures))
	for n, revision := range i.Failures {
		list[n] = uint64(revision)
	}
	return list
}

// RetryInfoOf collects the RetryInfo of a run. Number 0 means the latest run with the id, and an empty step means all
// steps whose failures ended the run. It returns check_failed if the run has not failed, or if its code started new
// work after the failure.
func RetryInfoOf(v *core.View, id string, number uint64, step string) (RetryInfo, error) {
	r, err := rows.FindRun(v, rows.Target{ID: []byte(id), Number: number})
	if err != nil {
		return RetryInfo{}, err
	}
	if r.Status != rows.StatusFailed {
		return RetryInfo{}, event.Errorf(event.CodeCheckFailed, "run %s has not failed: it is %s", r.Name(), r.Status)
	}
	var f oldFailures
	if err := history.EachEvent(v, r, f.add); err != nil {
		return RetryInfo{}, err
	}
	info := RetryInfo{Revision: f.holds}
	if info.Failures, err = f.again(r.Name(), step); err != nil {
		return RetryInfo{}, err
	}
	info.ResetInfo, err = ResetInfoOf(v, id, r.Number, f.holds, false)
	return info, err
}

// planRestart plans a retry while the feature level is below feature.RetryContinues. All unfinished work then starts
// again, instead of continuing.
func (p *planner) planRestart(r *rows.Run) error {
	if len(p.ask.Repeat)+len(p.ask.Results) > 0 {
		return event.Errorf(event.CodeCheckFailed, "repeat and results need feature level %d: upgrade all nodes first", feature.RetryContinues)
	}
	info, err := RetryInfoOf(p.v, string(r.ID), r.Number, p.ask.Step)
	if err != nil {
		return err
	}
	p.repeats("all open work, with new effect ids, because the cluster is below feature level %d", feature.RetryContinues)
	return p.planReset(r, info.Revision, false, info.Revisions())
}
