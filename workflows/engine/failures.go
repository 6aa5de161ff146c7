package engine

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// failures serves retries below feature.RetryContinues; propose_failures.go serves the others.
//
// It reads the history of a failed run, and finds the steps whose last attempts can be
// forgotten: those after which the code asked for nothing more, but ended. A replay without these
// failures comes to the same operations, whose results therefore hold.
//
//	step.completed 1  step.failed 2  step.completed 3   [timer.canceled 4  failed]
//	                  forgotten      asked for before   the last call: is made again
type failures struct {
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

// historyRecord has the fields of all kinds of records that are looked at.
type historyRecord struct {
	seq, asked      uint64
	name, errorType string
	started         time.Time
	retries, blocks bool
	failures        []uint64
}

func readRecord(data []byte) (r historyRecord) {
	members(data, func(name, v jsonValue) {
		switch name.text() {
		case "seq":
			r.seq, _ = strconv.ParseUint(string(v.raw), 10, 64)
		case "asked":
			r.asked, _ = strconv.ParseUint(string(v.raw), 10, 64)
		case "name":
			if v.kind == '"' {
				r.name = v.text()
			}
		case "started":
			if v.kind == '"' {
				r.started, _ = time.Parse(time.RFC3339Nano, v.text())
			}
		case "retry_in":
			r.retries = true
		case "blocks":
			r.blocks = string(v.raw) == "true"
		case "error":
			if typ := member(v.raw, "type"); typ.kind == '"' {
				r.errorType = typ.text()
			}
		case "failures":
			list := jsonReader{rest: v.raw}
			list.array(func(int) {
				n, _ := strconv.ParseUint(string(list.value().raw), 10, 64)
				r.failures = append(r.failures, n)
			})
		}
	})
	return r
}

func (f *failures) add(revision event.Revision, e *event.Event) error {
	kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
	var r historyRecord
	if kind != workflows.KindAttributesSet { // whose names are the user's
		r = readRecord(e.Data)
	}
	switch kind {
	case workflows.KindPaused, workflows.KindResumed, workflows.KindUnhandled, workflows.KindMoved, workflows.KindIDsRecorded, workflows.KindInputChanged:
		return nil
	case workflows.KindFailed:
		f.err = r.errorType
		f.judge(true)
		return nil
	case workflows.KindStepStarted, workflows.KindTimerSet, workflows.KindTimerCanceled, workflows.KindRequestSent,
		workflows.KindRequestDropped, workflows.KindEventAwaited, workflows.KindEventDropped, workflows.KindChildStarted,
		workflows.KindChildCanceled, workflows.KindUpdateCompleted, workflows.KindVersionMarked, workflows.KindAttributesSet:
		f.calls = append(f.calls, request{kind, r.seq})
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
		f.list = slices.DeleteFunc(f.list, func(l failedStep) bool { return slices.Contains(r.failures, uint64(l.revision)) })
	case kind == workflows.KindWorkerLost:
		f.list = append(f.list, failedStep{revision: revision, time: e.Time, asked: f.asked})
	case kind == workflows.KindStepResolved && r.errorType != "":
		f.list = append(f.list, failedStep{revision: revision, time: e.Time, step: r.name, asked: f.asked})
	case kind == workflows.KindStepFailed && !r.retries && !r.blocks:
		f.list = append(f.list, failedStep{revision, e.Time, r.name, max(f.asked, r.asked), r.errorType == workflows.ErrorCanceled})
	}
	return nil
}

// seen takes the result of an operation. Where the code asked for it after a failure, it did more
// than end.
func (f *failures) seen(kind string, r *historyRecord) {
	f.asked = max(f.asked, r.seq, r.asked)
	for i := range f.list {
		// A worker of an earlier version does not say what was asked for. It did begin the step.
		if l := &f.list[i]; r.seq > l.asked && !r.started.IsZero() && r.started.Before(l.time) {
			l.asked = r.seq
		}
	}
	f.drop(func(l failedStep) bool { return r.seq > l.asked }, request{kind, r.seq}, r.name)
}

// judge looks at the records that the code asked for in a call. In the last one it may have
// given up operations, which are asked for again.
func (f *failures) judge(last bool) {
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

func (f *failures) drop(over func(failedStep) bool, by request, name string) {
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
func (f *failures) again(run, step string) ([]event.Revision, error) {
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

// notRetried says why no failure of a run can be forgotten. more is the work that followed one.
func notRetried(run, step, more string) error {
	switch {
	case more != "":
		return event.Errorf(event.CodeCheckFailed, "run %s did more than end after its step had failed: %s; reset it to an earlier point", run, more)
	case step != "":
		return event.Errorf(event.CodeCheckFailed, "run %s did not end by a failure of step %s", run, step)
	}
	return event.Errorf(event.CodeCheckFailed, "run %s did not end by the failure of a step: reset it to an earlier point", run)
}

// retryFacts has the facts about a failed run that its retry must name: a reset that forgets
// failures.
type retryFacts struct {
	resetFacts
	Revision event.Revision // the last of its history that holds
	Failures []event.Revision
}

// Revisions returns the failures as an operation has them.
func (i *retryFacts) Revisions() []uint64 {
	list := make([]uint64, len(i.Failures))
	for n, revision := range i.Failures {
		list[n] = uint64(revision)
	}
	return list
}

// retryFactsOf collects the retryFacts of a run: number 0 is the last of the id. It is check_failed if
// the run has not failed, or if its code did more than end after the failure. An empty step means
// all whose failures ended the run.
func retryFactsOf(v *core.View, id string, number uint64, step string) (retryFacts, error) {
	r, err := findRun(v, target{[]byte(id), number})
	if err != nil {
		return retryFacts{}, err
	}
	if r.status != statusFailed {
		return retryFacts{}, event.Errorf(event.CodeCheckFailed, "run %s has not failed: it is %s", r.name(), r.status)
	}
	var f failures
	if err := eachEvent(v, r, f.add); err != nil {
		return retryFacts{}, err
	}
	info := retryFacts{Revision: f.holds}
	if info.Failures, err = f.again(r.name(), step); err != nil {
		return retryFacts{}, err
	}
	info.resetFacts, err = resetFactsOf(v, id, r.number, f.holds, false)
	return info, err
}
