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

// oldFailures serves retries below feature.RetryContinues; ending.go serves the others.
//
// It reads the history of a failed run, and finds the steps whose last attempts can be
// forgotten: those after which the code asked for nothing more, but ended. A replay without these
// failures comes to the same operations, whose results therefore hold.
//
//	step.completed 1  step.failed 2  step.completed 3   [timer.canceled 4  failed]
//	                  forgotten      asked for before   the last call: is made again
type oldFailures struct {
	list  []failedStep
	holds event.Revision // the last event before the records of the last call
	asked uint64         // the highest number of an operation so far
	calls []request      // the records since the last input
	more  string         // what the code did after the last failure that is not in list
	err   string         // the type of the run's error
}

// failedStep is the last attempt at a step.
type failedStep struct {
	revision event.Revision
	time     time.Time
	step     string // empty: a lost worker, whose steps are not named
	asked    uint64 // how many operations the code had asked for
	canceled bool
}

// request is a record that the code asked for.
type request struct {
	kind string
	seq  uint64
}

func (f *oldFailures) add(revision event.Revision, e *event.Event) error {
	kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
	var r history.Record
	if kind != workflows.KindAttributesSet { // whose names are the user's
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

// seen takes the result of an operation. Where the code asked for it after a failure, it did more
// than end.
func (f *oldFailures) seen(kind string, r *history.Record) {
	f.asked = max(f.asked, r.Seq, r.Asked)
	for i := range f.list {
		// A worker of an earlier version does not say what was asked for. It did begin the step.
		if l := &f.list[i]; r.Seq > l.asked && !r.Started.IsZero() && r.Started.Before(l.time) {
			l.asked = r.Seq
		}
	}
	f.drop(func(l failedStep) bool { return r.Seq > l.asked }, request{kind, r.Seq}, r.Name)
}

// judge looks at the records that the code asked for in a call. In the last one it may have
// given up operations, which are asked for again.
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

// again returns the failures to forget, those of one step unless it is empty.
func (f *oldFailures) again(run, step string) ([]event.Revision, error) {
	lost := f.err == workflows.ErrorWorkerLost || f.err == workflows.ErrorUnknown
	var found []event.Revision
	named := false
	for _, l := range f.list {
		switch {
		case l.step == "" && !lost:
			continue // it ended no step for good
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

// RetryInfo has the facts about a failed run that its retry must name: a reset that forgets
// failures.
type RetryInfo struct {
	ResetInfo
	Revision event.Revision // the last of its history that holds
	Failures []event.Revision
}

// Revisions returns the failures as an operation has them.
func (i *RetryInfo) Revisions() []uint64 {
	list := make([]uint64, len(i.Failures))
	for n, revision := range i.Failures {
		list[n] = uint64(revision)
	}
	return list
}

// RetryInfoOf collects the RetryInfo of a run: number 0 is the last of the id. It is check_failed if
// the run has not failed, or if its code did more than end after the failure. An empty step means
// all whose failures ended the run.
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

// planRestart plans a retry in a cluster that cannot continue open work yet.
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
