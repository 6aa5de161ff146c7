package machine

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// input is one thing that a workflow's code reacts to: a message from the cluster, such as a signal, or the result
// of a step. It is either new or replayed from the history.
type input struct {
	kind string
	time time.Time
	data []byte
	// If the input is a new result of a step, this is the input's data in decoded form. Otherwise it is nil.
	step *run.StepRecord
	// record is the record to commit for this input. It is nil if the input is already in the history.
	record *run.Record
	at     event.Revision // the input's revision in the history, or 0 for a new input
}

// class says how a replay treats an event of the history.
type class uint8

const (
	classNote  class = iota // ignored by the code
	classInput              // an input for the workflow's code
	classAsked              // an operation that the workflow's code asked for
	classCall               // describes how the code was called with the preceding inputs
)

func classOf(kind string) class {
	switch kind {
	case run.KindStarted, run.KindSignal, run.KindUpdate, run.KindTimerFired, run.KindResponse, run.KindRequestExpired,
		run.KindEvent, run.KindChildCompleted, run.KindChildFailed, run.KindCancelRequested, run.KindWorkerLost,
		run.KindRetryRequested, run.KindStepResolved, run.KindStepHeartbeat, run.KindStepCompleted, run.KindStepFailed, run.KindReset,
		run.KindPermitGranted, run.KindPermitRefused, run.KindSendCompleted, run.KindSendFailed, run.KindCallDropped:
		return classInput
	case run.KindStepStarted, run.KindTimerSet, run.KindTimerCanceled, run.KindRequestSent, run.KindRequestDropped,
		run.KindEventAwaited, run.KindEventDropped, run.KindChildStarted, run.KindChildCanceled, run.KindUpdateCompleted,
		run.KindVersionMarked, run.KindAttributesSet, run.KindCompleted, run.KindFailed, run.KindCanceled, run.KindContinued,
		run.KindPermitAsked, run.KindPermitDropped, run.KindRunStarted, run.KindSignalSent, run.KindEventDelayed:
		return classAsked
	case run.KindCalled:
		return classCall
	}
	return classNote
}

// apply updates the run's state with an input. It does not run the workflow's code; the caller does that afterwards.
func (m *Machine) apply(in input) {
	if m.applyToDropped(in) || m.replay.undone[in.at] != 0 && m.holdForRetry(in) {
		return
	}
	switch in.kind {
	case run.KindStarted:
		decodeInput(m, in, m.applyStarted)
	case run.KindSignal:
		m.hadMessages = true
		decodeInput(m, in, func(s run.SignalReceived) { m.inbox.unread = append(m.inbox.unread, s) })
	case run.KindUpdate:
		m.hadMessages = true
		decodeInput(m, in, m.applyUpdate)
	case run.KindStepHeartbeat, run.KindStepCompleted, run.KindStepFailed:
		if in.step != nil {
			m.steps.applyStep(in, *in.step)
			return
		}
		decodeInput(m, in, func(r run.StepRecord) { m.steps.applyStep(in, r) })
	case run.KindTimerFired:
		decodeInput(m, in, func(s run.Seq) { m.applyTimer(in, s.Seq) })
	case run.KindResponse:
		decodeInput(m, in, func(r run.ResponseReceived) { m.applyResponse(in, r) })
	case run.KindRequestExpired:
		decodeInput(m, in, func(s run.Seq) { m.applyExpired(in, s.Seq) })
	case run.KindEvent:
		decodeInput(m, in, func(r run.EventReceived) { m.applyEvent(in, r) })
	case run.KindChildCompleted, run.KindChildFailed:
		decodeInput(m, in, func(c run.ChildEnded) { m.applyChild(in, c) })
	case run.KindPermitGranted, run.KindPermitRefused:
		decodeInput(m, in, func(a answered) { m.steps.applyPermit(in, a) })
	case run.KindSendCompleted, run.KindSendFailed:
		decodeInput(m, in, func(a answered) { m.applySent(in, a) })
	case run.KindCancelRequested:
		decodeInput(m, in, m.applyCancel)
	case run.KindWorkerLost:
		m.steps.applyWorkerLost(in)
	case run.KindRetryRequested:
		m.steps.applyRetry()
	case run.KindStepResolved:
		decodeInput(m, in, func(r run.StepResolved) { m.steps.applyResolved(in, r) })
	case run.KindReset:
		m.replay.reset = in.at
		m.inbox.taken.cut(in.at)
		decodeInput(m, in, func(r run.ResetRecord) {
			m.calls.cutIDs(in.at, &r)
			m.applyReset(in.at, &r)
		})
	default:
		m.outcome.diverge(recorded{kind: in.kind, data: in.data, revision: in.at}, "", nil)
	}
}

// decodeInput decodes an input's data and passes it to f. If the data is invalid, it stops the run's code.
func decodeInput[T any](m *Machine, in input, f func(T)) {
	var data T
	if err := json.Unmarshal(in.data, &data); err != nil {
		m.outcome.fail(&Fault{
			reason:  string(event.CodeInvalid),
			details: run.Note{Reason: fmt.Sprintf("decode %s: %v", in.kind, err)},
			err:     fmt.Errorf("decode %s: %w", in.kind, err),
		})
		return
	}
	f(data)
}

// find returns the open operation with the given number, or nil if that operation has ended.
//
// If the workflow's code has never used that number, or used it for another kind of operation, the code differs
// from its history. find then stops the run.
func (rec *recorder) find(in input, seq uint64, kinds ...opKind) *Op {
	o := rec.ops.open[seq]
	if o == nil {
		if seq > rec.ops.last {
			rec.outcome.diverge(recorded{kind: in.kind, data: in.data, revision: in.at}, "", nil)
		}
		return nil
	}
	for _, k := range kinds {
		if o.kind == k {
			return o
		}
	}
	rec.outcome.diverge(recorded{kind: in.kind, data: in.data, revision: in.at}, o.asking(), o.identity())
	return nil
}

// op.asking and op.identity describe an open operation. The description appears in the error if the workflow's code
// differs from its history.
func (o *Op) asking() string {
	return [...]string{opStep: "step", opTimer: run.KindTimerSet, opRequest: run.KindRequestSent, opEvent: run.KindEventAwaited, opChild: run.KindChildStarted, opLocal: "coroutine", opSend: o.opened.kind}[o.kind]
}

func (o *Op) identity() []byte {
	return run.MustMarshal(run.StepRecord{Seq: o.seq, Name: o.name, Attempt: o.attempt})
}

func (m *Machine) applyStarted(s run.Started) {
	m.begun = s
	m.calls.ids.begin(&s)
	m.inbox.unread = s.Signals
	if m.code != nil {
		m.code.starts = true
		return
	}
	m.co.spawn(m.main)
}

func (m *Machine) applyTimer(in input, seq uint64) {
	o := m.recorder.find(in, seq, opTimer, opStep, opRequest)
	switch {
	case o == nil:
	case o == m.settling.grace:
		m.unfinished.listOverdueWork()
		o.resolve(nil, nil)
	case o.kind == opTimer:
		o.resolve(nil, nil)
	case o.state != opBackoff: // the backoff timer fired although it was canceled
	case o.kind == opStep:
		o.attempt++
		m.steps.begin(o)
	case o.kind == opRequest:
		o.attempt++
		o.state = opAsked
		m.send(o)
	}
}

func (m *Machine) applyCancel(c run.CancelRecord) {
	if m.settling.grace != nil {
		return // the function has succeeded, so no compensation would undo the work that a cancel leaves half done
	}
	m.settling.cancelled = true
	m.settling.timedOut = m.settling.timedOut || c.TimedOut
	m.root.cancel(run.Cancellation(c.Reason))
}
