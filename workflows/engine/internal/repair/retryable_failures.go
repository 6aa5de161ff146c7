package repair

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
)

// ending reads a history, and finds the failures that a retry can forget, so that the failed work runs again. It also
// finds the cut, which is the last event that the retry keeps. The cut removes the code's reaction to the failure:
// canceling other operations, setting attributes, and ending the run.
//
//	step.failed 2  step.completed 3  │  [timer.canceled 1]  step.completed 4  [failed]
//	forgotten      kept             cut                     delivered again
type ending struct {
	failures  []failedWork            // the failures that still count, oldest first
	quiet     int                     // the code has started no new work after failures[quiet:]
	forgotten map[event.Revision]bool // the failures that retries have discarded
	canceled  map[uint64]bool         // children that the code has asked to end
	names     map[uint64]string       // names of requests, children and queued steps, by sequence number
	cuts      []event.Revision        // where a retry may continue: the event before each reaction to a failure

	last, input event.Revision // the last event that a replay reads, and the last input
	work        event.Revision // the last event that a retry must keep
	answer      event.Revision // the event that answers an update in the current call of the code
	highest     uint64         // the highest sequence number in the history so far
	more        string         // the last new work that followed a failure
	err         string         // the type of the run's error

	// mark is the last marker replayrules.ChangeCleanup, and beforeMark is the event before it that a replay reads.
	mark, beforeMark event.Revision

	begun, compensated bool
	// stopping is true if the run has begun to stop its branches since the last failure.
	stopping bool

	cleanup    cleanup
	cancel     cancellation
	uncanceled bool // true if the retry undoes the cancel
}

// failedWork describes the last, failed attempt of a step, request or other operation.
type failedWork struct {
	revision        event.Revision
	time            time.Time // when the attempt failed; zero if the operation count (asked) is exact
	kind, name, err string
	message         string // of the error, if the event has one
	seq             uint64
	asked           uint64 // a lower bound for the number of operations begun before the failure
}

// ofStep reports whether a step's attempt has failed. Older workers can ignore only this kind of failure when they
// replay a retried run.
func (f *failedWork) ofStep() bool {
	return f.kind == run.KindStepFailed || f.kind == run.KindStepResolved || f.kind == run.KindWorkerLost
}

func (f *failedWork) wasCanceled() bool {
	return f.kind == run.KindStepFailed && f.err == run.ErrorCanceled
}

func (n *ending) add(revision event.Revision, e *event.Event) error {
	n.cancel.add(n.last, e)
	kind := strings.TrimPrefix(e.Type, run.HistoryPrefix)
	switch kind {
	case run.KindStarted:
		n.begun = jsonread.Member(e.Data, "continues").Kind != 0
		n.input = revision
	case run.KindReset:
		n.addReset(revision, history.ReadRecord(e.Data).Failures)
	case run.KindFailed:
		n.err = history.ReadRecord(e.Data).ErrorType
		n.compensated = jsonread.Member(e.Data, "compensated").Kind != 0
		n.cuts = append(n.cuts, n.last)
	case run.KindTimedOut:
		n.compensated = jsonread.Member(e.Data, "compensated").Kind != 0
		return nil // A replay ignores this event.
	case run.KindChildCanceled:
		n.canceled[jsonread.NumberOf(e.Data, "seq")] = true
		n.cuts = append(n.cuts, n.last)
	case run.KindUpdateCompleted:
		n.answer = revision
		n.cuts = append(n.cuts, n.last)
	case run.KindTimerCanceled, run.KindRequestDropped, run.KindEventDropped, run.KindPermitDropped,
		run.KindAttributesSet, run.KindVersionMarked:
		if kind == run.KindVersionMarked && jsonread.TextIn(e.Data, "change") == replayrules.ChangeCleanup {
			n.stopping = true
			n.mark, n.beforeMark = revision, n.last
		}
		n.cuts = append(n.cuts, n.last)
	case run.KindCalled, run.KindIDsRecorded:
	case run.KindCallDropped:
		seq := jsonread.NumberOf(e.Data, "seq")
		n.remove(func(f failedWork) bool { return f.seq == seq })
		delete(n.canceled, seq)
		n.input = revision
	case run.KindSignal, run.KindUpdate, run.KindCancelRequested, run.KindRetryRequested,
		run.KindWorkerLost, run.KindStepHeartbeat, run.KindPermitGranted:
		n.addInput(revision, kind, e)
	default:
		switch {
		case outcomes[kind]:
			n.addInput(revision, kind, e)
		case openings[kind] != "":
			r := n.addOperation(revision, kind, e)
			n.names[r.Seq] = cmp.Or(r.Name, jsonread.TextIn(e.Data, "type"), n.names[r.Seq])
		default:
			return nil // A replay ignores this event.
		}
	}
	n.begun = n.begun || kind != run.KindStarted && kind != run.KindReset
	n.last = revision
	return nil
}

func (n *ending) addReset(revision event.Revision, forgotten []uint64) {
	for _, f := range forgotten {
		n.forgotten[event.Revision(f)] = true
	}
	n.remove(func(f failedWork) bool { return n.forgotten[f.revision] })
	n.follow(run.KindReset, func(f *failedWork) bool { return n.cutAfter(f.revision) != 0 })
	n.input, n.work = revision, revision
}

func (n *ending) addInput(revision event.Revision, kind string, e *event.Event) {
	if n.answer != 0 { // The run continued after answering an update, so the caller has a real answer.
		n.follow(run.KindUpdateCompleted, func(*failedWork) bool { return true })
		n.work, n.answer = max(n.work, n.answer), 0
	}
	n.input = revision
	r := n.addOperation(revision, kind, e)
	if kind != run.KindWorkerLost && !isFailure(kind, &r, e.Data) || n.canceled[r.Seq] {
		return
	}
	f := failedWork{revision: revision, kind: kind, name: cmp.Or(r.Name, n.names[r.Seq]), err: r.ErrorType, seq: r.Seq, asked: max(n.highest, r.Asked)}
	f.message = jsonread.TextIn(jsonread.Member(e.Data, "error").Raw, "message")
	if r.Asked == 0 {
		f.time = e.Time
	}
	n.failures = append(n.failures, f)
	n.stopping = n.stopping && f.wasCanceled()
}

// addOperation processes an event about an operation, and notes if the operation is new work after a failure.
func (n *ending) addOperation(revision event.Revision, kind string, e *event.Event) history.Record {
	r := history.ReadRecord(e.Data)
	if n.stopping && kind == run.KindStepFailed && r.ErrorType == run.ErrorCanceled {
		return r // The run's end has interrupted this step.
	}
	if r.Seq <= n.highest {
		if kind == run.KindTimerSet { // a request's next attempt follows
			n.remove(func(f failedWork) bool { return f.seq == r.Seq })
		}
		return r
	}
	n.highest, n.work = r.Seq, revision
	n.follow(strings.TrimSpace(fmt.Sprintf("%s %d %s", kind, r.Seq, r.Name)), func(f *failedWork) bool {
		begunBefore := !r.Started.IsZero() && r.Started.Before(f.time)
		return r.Seq > f.asked && !begunBefore
	})
	return r
}

// follow records that the code has started new work after some failures. The callback reports whether the work came
// after a given failure. If so, the work also came after all earlier failures.
func (n *ending) follow(what string, after func(*failedWork) bool) {
	for i := n.quiet; i < len(n.failures); i++ {
		if f := &n.failures[i]; after(f) {
			n.quiet = i + 1
			if f.kind != run.KindWorkerLost {
				n.more = what
			}
		}
	}
}

func (n *ending) remove(gone func(failedWork) bool) {
	for _, f := range n.failures[:n.quiet] {
		if gone(f) {
			n.quiet--
		}
	}
	n.failures = slices.DeleteFunc(n.failures, gone)
}

// cutAfter returns the last history event that a retry keeps, given a revision that it must keep. The retry stops just
// before the code next reacts to a failure, for example by ending the run. The result is 0 if no such reaction follows.
func (n *ending) cutAfter(revision event.Revision) event.Revision {
	if i, _ := slices.BinarySearch(n.cuts, revision); i < len(n.cuts) {
		return n.cuts[i]
	}
	return 0
}

// causes returns the failures that may have ended the run. If a step name is given, it considers only that step. A
// failure is doubtful if new work followed it, because only the code knows whether that work was a reaction to the
// failure.
func (n *ending) causes(step string) (doubtful, sure []failedWork) {
	lost := n.err == run.ErrorWorkerLost || n.err == run.ErrorUnknown
	// The workflow's code may have wrapped the failure's error in another error, so the error types need not match.
	passedOn := lost || slices.ContainsFunc(n.failures, func(f failedWork) bool { return f.err == n.err })
	for i, f := range n.failures {
		switch {
		case f.wasCanceled():
		case f.kind == run.KindWorkerLost && !lost: // The lost worker did not cause the run's error.
		case step != "" && f.kind != run.KindWorkerLost && f.name != step:
		case i >= n.quiet:
			sure = append(sure, f)
		case f.err == n.err || f.err == "" || !passedOn:
			doubtful = append(doubtful, f)
		}
	}
	return doubtful, sure
}

// canceledBy returns the steps that were canceled after a failure, with no new work after them.
func (n *ending) canceledBy(failure event.Revision) (list []failedWork) {
	for _, f := range n.failures[n.quiet:] {
		if f.wasCanceled() && f.revision > failure {
			list = append(list, f)
		}
	}
	return list
}

// isFailure reports whether an event ends an operation, or the attempt of a request, by an error.
func isFailure(kind string, r *history.Record, data []byte) bool {
	switch kind {
	case run.KindStepFailed, run.KindPermitRefused:
		return !r.Retries && !r.Blocks
	case run.KindStepResolved:
		return r.ErrorType != ""
	case run.KindResponse:
		return strings.HasPrefix(jsonread.TextIn(jsonread.Member(data, "response").Raw, "datacontenttype"), "application/problem+json")
	}
	return kind == run.KindRequestExpired || kind == run.KindChildFailed || kind == run.KindSendFailed
}

// notRetried returns the error that explains why a run cannot be retried. The last argument describes the work that the
// run did after its failure, and may be empty.
func notRetried(run, step, more string) error {
	switch {
	case more != "":
		return event.Errorf(event.CodeCheckFailed, "run %s did more than end after its step had failed: %s; reset it to an earlier point", run, more)
	case step != "":
		return event.Errorf(event.CodeCheckFailed, "run %s did not end by a failure of step %s", run, step)
	}
	return event.Errorf(event.CodeCheckFailed, "run %s did not end by the failure of a step: reset it to an earlier point", run)
}
