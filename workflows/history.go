package workflows

import (
	"encoding/json"
	"time"

	"github.com/edri-io/edri/event"
)

// HistoryPrefix begins the type of each event in a run's history. A kind, such as KindStarted, follows the prefix.
const HistoryPrefix = "edri.workflow."

// HistoryStream returns the stream of a run's history.
func HistoryStream(run string) string { return "run/" + run }

// These are the kinds of history events that the cluster gives to a run as inputs. They wait in the run's inbox
// until a worker consumes them.
const (
	KindStarted         = "started"           // the first event, which skips the inbox; the data has type Started
	KindSignal          = "signal.received"   // a signal has arrived; the data is a SignalReceived
	KindUpdate          = "update.accepted"   // an update has arrived; the data is an UpdateReceived
	KindTimerFired      = "timer.fired"       // a timer is due; the data is its number (type Seq)
	KindResponse        = "request.completed" // a request was answered; the data is a ResponseReceived
	KindRequestExpired  = "request.expired"   // a request has timed out; the data is its number (type Seq)
	KindEvent           = "event.received"    // an awaited event has arrived; the data is an EventReceived
	KindChildCompleted  = "child.completed"   // a child run has succeeded; the data is a ChildEnded
	KindChildFailed     = "child.failed"      // a child run has not succeeded; the data is a ChildEnded
	KindCancelRequested = "cancel.requested"  // the run is asked to end; the data is a CancelRecord
	// KindWorkerLost says that the worker which had the run is gone. The attempt of each running step
	// ends.
	KindWorkerLost = "worker.lost" // the event's data has type Note
	// KindRetryRequested lets the steps that blocked the run start again. It also wakes a run for an answer about its wait.
	KindRetryRequested = "retry.requested" // the event's data has type Note
	// KindStepResolved says that a person gave a step its result or its error.
	KindStepResolved = "step.resolved" // the event's data has type StepResolved
	// These are a queue's answers. KindPermitGranted lets an attempt of a step begin, and KindPermitRefused
	// fails the step.
	KindPermitGranted = "permit.granted" // the data has the fields seq, queue, and valid_ms if the permit expires
	KindPermitRefused = "permit.refused" // the data has the step's number (seq) and the error
	// These kinds tell a run whether the cluster has started another run, sent a signal or accepted a delayed event
	// for it. The cluster answers in the same commit that executes the Send command.
	KindSendCompleted = "send.completed" // the data has the numbers of the operation (seq) and the other run (run)
	KindSendFailed    = "send.failed"    // the data has the operation's number (seq) and the error
	// KindCallDropped says that the cluster has ended a call, because a person has answered that new code does other work.
	KindCallDropped = "call.dropped" // the data is the call's number (type Seq)
	// KindReset marks the point of a reset in the new run's history. There the workflow's code asks again for the
	// operations that it was waiting for. The cluster writes this event directly to the history.
	KindReset = "reset" // the event's data has type ResetRecord
)

// These are the kinds of history events that a worker makes. The parentheses give the type or the fields of the
// event's data, and any command that the cluster executes with the event.
const (
	KindStepStarted     = "step.started"   // an at-most-once step is about to run (data: StepRecord)
	KindStepHeartbeat   = "step.heartbeat" // a running step reports its progress (data: StepRecord)
	KindStepCompleted   = "step.completed" // a step has succeeded (data: StepRecord)
	KindStepFailed      = "step.failed"    // an attempt failed (data: StepRecord; command: SetTimer for a retry)
	KindTimerSet        = "timer.set"      // the run sets a timer (data: TimerRecord; command: SetTimer)
	KindTimerCanceled   = "timer.canceled" // the run cancels a timer (data: Seq; command: CancelTimer)
	KindRequestSent     = "request.sent"   // the run sends a request (data: RequestRecord; command: SendRequest)
	KindRequestDropped  = "request.dropped"
	KindEventAwaited    = "event.awaited" // the run waits for an event (data: AwaitRecord; command: AwaitEvent)
	KindEventDropped    = "event.dropped"
	KindChildStarted    = "child.started"    // the run starts a child (data: ChildRecord; command: StartChild)
	KindChildCanceled   = "child.canceled"   // the run cancels a child (data: Seq; command: CancelChild)
	KindUpdateCompleted = "update.completed" // an update is answered (data: UpdateRecord; command: FinishUpdate)
	KindVersionMarked   = "version.marked"   // the function Version has chosen a branch (data: VersionRecord)
	KindCalled          = "code.called"      // says how the code got the preceding inputs (data: CallRecord)
	KindIDsRecorded     = "ids.recorded"     // stores effect id hashes if no other event can carry them (no data)
	KindInputChanged    = "input.changed"    // a call's input has changed; replays skip this (data: InputChange)
	KindAttributesSet   = "attributes.set"   // the data has new search attributes (command: SetAttributes)
	KindPermitAsked     = "permit.asked"     // queues a step with AskPermit (data: seq, name, attempt, queue, key)
	KindPermitDropped   = "permit.dropped"   // a step leaves its queue (data: Seq; command: DropPermit)
	KindRunStarted      = "run.started"      // the run starts another run (data: seq, type, id; command: Send)
	KindSignalSent      = "signal.sent"      // the run sends a signal (data: seq, name, id; command: Send)
	KindEventDelayed    = "event.delayed"    // the run schedules an event (data: seq, type, at; command: Send)
	KindCompleted       = "completed"        // the run has succeeded (data: EndRecord; command: End)
	KindFailed          = "failed"           // the run has failed (data: EndRecord; command: End)
	KindCanceled        = "canceled"         // the run has ended as canceled (data: EndRecord; command: End)
	KindContinued       = "continued"        // the run continues as a new run (data: EndRecord; command: End)
)

// Kinds of events that the cluster adds for readers; a replay skips them.
const (
	KindPaused     = "paused"     // the run was paused; the data is the reason (type Note)
	KindResumed    = "resumed"    // the run continues after a pause; the data has type Note
	KindTerminated = "terminated" // the run was ended from outside; the data is the reason (type Note)
	KindTimedOut   = "timed_out"  // the run has exceeded its timeout; the data has type Note
	KindUnhandled  = "unhandled"  // the run has ended without handling an input; the data has type Unhandled
	// KindMoved says that the run begins with another version of its code than it was started with.
	KindMoved = "moved" // the event's data has type MoveRecord
)

// KindChangesAnswered says how a replay treats the unfinished calls that new code has changed; see ChangeAnswer. The
// cluster writes this event directly to the history. Its data lists the calls, each with seq, kind and name. A call
// that is the same work also has its new name, in the field becomes.
const KindChangesAnswered = "changes.answered"

// Started is the data of a run's first event.
type Started struct {
	Type       string          `json:"type"`
	Version    uint32          `json:"version"`
	Input      json.RawMessage `json:"input,omitempty"`
	Attributes json.RawMessage `json:"attributes,omitempty"`
	Memo       json.RawMessage `json:"memo,omitempty"`
	// Seed is the seed of the run's random numbers and ids, in decimal.
	Seed   string `json:"seed"`
	Parent string `json:"parent,omitempty"` // the parent run, as ID/number
	// Key is the hash from which the run's effect ids are made. It is absent below feature level 5.
	Key string `json:"key,omitempty"`
	// ScheduledFor is the scheduled time, if a schedule started this run or one that it continues.
	ScheduledFor time.Time `json:"scheduled_for,omitzero"`
	// Priority is the run's priority in queues; absent: the default.
	Priority int `json:"priority,omitempty"`
	// Continues is the number of the previous run, which this run continues; see ContinueAsNew.
	Continues string `json:"continues,omitempty"`
	// Signals are the signals that the previous run did not receive.
	Signals []SignalReceived `json:"signals,omitempty"`
}

// SignalReceived is the data of a KindSignal event.
type SignalReceived struct {
	Name  string          `json:"name"`
	Input json.RawMessage `json:"input,omitempty"`
}

// UpdateReceived is the data of an update that was sent to a run. An update in the history has been accepted. An
// update that still waits for a worker has not been validated yet.
type UpdateReceived struct {
	ID    string          `json:"id"`
	Name  string          `json:"name"`
	Input json.RawMessage `json:"input,omitempty"`
}

// Seq is the sequence number of an event's operation. Operations are numbered from 1, in the order in which
// the workflow's code asks for them. That order is the same on each replay.
type Seq struct {
	Seq uint64 `json:"seq"`
}

// ResponseReceived is the response to a request.
type ResponseReceived struct {
	Seq      uint64         `json:"seq"`
	Position event.Position `json:"position"`
	// Response is the event, in the JSON of CloudEvents.
	Response json.RawMessage `json:"response"`
}

// EventReceived is an event that was awaited.
type EventReceived struct {
	Seq      uint64          `json:"seq"`
	Position event.Position  `json:"position"`
	Stream   string          `json:"stream"`
	Event    json.RawMessage `json:"event,omitempty"`
	// Error is set instead of Event if the event is too large for a history.
	Error *Error `json:"error,omitempty"`
	// Revision and Stamp are zero if the event arrived while the cluster was below feature level 6.
	Revision event.Revision `json:"revision,omitempty"`
	Stamp    time.Time      `json:"stamp,omitzero"`
}

// ChildEnded is the outcome of a child run, as its parent's history records it.
type ChildEnded struct {
	Seq    uint64          `json:"seq"`
	Status Status          `json:"status"`
	Result json.RawMessage `json:"result,omitempty"`
	Error  *Error          `json:"error,omitempty"`
}

// Note is the human-readable reason for an event, such as a pause or a cancel.
type Note struct {
	Reason  string          `json:"reason,omitempty"`
	Details json.RawMessage `json:"details,omitempty"`
}

// CancelRecord is the data of a KindCancelRequested event.
type CancelRecord struct {
	Reason string `json:"reason,omitempty"`
	// TimedOut is true if the run has exceeded its timeout, and now has its grace period to clean up.
	TimedOut bool `json:"timed_out,omitempty"`
}

// StepRecord is the data of a history event about one attempt of a step.
type StepRecord struct {
	Seq     uint64    `json:"seq"`
	Name    string    `json:"name"`
	Attempt int       `json:"attempt"`
	Started time.Time `json:"started"`
	// Input is the step's input. It is set in the step's first event, if StepOptions.RecordInput is true.
	// If the event has no room for it, InputBytes has its size instead.
	Input      json.RawMessage `json:"input,omitempty"`
	InputBytes int             `json:"input_bytes,omitempty"`
	Result     json.RawMessage `json:"result,omitempty"`
	Error      *Error          `json:"error,omitempty"`
	// RetryIn is the wait between this failed attempt and the next. It is absent if there is no retry.
	RetryIn string `json:"retry_in,omitempty"`
	// Blocks says that this failure pauses the run until an operator acts.
	Blocks bool `json:"blocks,omitempty"`
	// Heartbeat has the details of the attempt's last heartbeat, for the next attempt. If it is absent, the
	// details of earlier attempts still apply.
	Heartbeat json.RawMessage `json:"heartbeat,omitempty"`
	// Asked is how many operations the workflow's code had asked for when the last attempt failed. It is
	// absent if the worker did not report it.
	Asked uint64 `json:"asked,omitempty"`
	// Stack is the stack trace of the step's error, if the error has one. The workflow's code never sees it.
	Stack string `json:"stack,omitempty"`
	// Suspect is set if the step may have crashed its worker. It says, for example, whether the step runs alone.
	// docs/reference/workflows/workers.md explains the values.
	Suspect string `json:"suspect,omitempty"`
	// Compensation is true if the run made this call after its compensations had begun.
	Compensation bool `json:"compensation,omitempty"`
}

// StepResolved is the result or the error that a person gave a step. It has no effect if the step
// had ended by then.
type StepResolved struct {
	// Seq is the step's sequence number. It is absent if no worker could say which step was open. The event then
	// applies to the first open step with this name.
	Seq    uint64          `json:"seq,omitempty"`
	Name   string          `json:"name"`
	Result json.RawMessage `json:"result,omitempty"`
	Error  *Error          `json:"error,omitempty"`
	Reason string          `json:"reason,omitempty"`
}

// TimerRecord is the data of a KindTimerSet event.
type TimerRecord struct {
	Seq uint64 `json:"seq"`
	For string `json:"for"`
	// Failed is set if the timer is the wait before a request's next attempt.
	Failed *FailedRequest `json:"failed,omitempty"`
	// Grace is true if the timer limits the run's wait for its open work after a success.
	Grace bool `json:"grace,omitempty"`
}

// FailedRequest describes the failed attempt of a request.
type FailedRequest struct {
	Name    string `json:"name"`
	Attempt int    `json:"attempt"`
	Error   string `json:"error"`
}

// RequestRecord describes one attempt of a request.
type RequestRecord struct {
	Seq     uint64 `json:"seq"`
	Name    string `json:"name"` // the event's type
	Attempt int    `json:"attempt"`
	Timeout string `json:"timeout"`
	// Compensation is true if the run made this call after its compensations had begun.
	Compensation bool `json:"compensation,omitempty"`
}

// AwaitRecord is the data of a KindEventAwaited event, which records that the run waits for an event.
type AwaitRecord struct {
	Seq          uint64            `json:"seq"`
	Type         string            `json:"type"`
	StreamPrefix string            `json:"stream_prefix,omitempty"`
	Match        map[string]string `json:"match,omitempty"`
	Filter       *event.Filter     `json:"filter,omitempty"`
	After        event.Position    `json:"after,omitempty"`
}

// ChildRecord is the data of a KindChildStarted event.
type ChildRecord struct {
	Seq     uint64      `json:"seq"`
	ID      string      `json:"id"`
	Type    string      `json:"type"`
	OnClose ClosePolicy `json:"on_close"`
	// Compensation is true if the run made this call after its compensations had begun.
	Compensation bool `json:"compensation,omitempty"`
}

// UpdateRecord is the answer to an update.
type UpdateRecord struct {
	ID     string          `json:"id"`
	Result json.RawMessage `json:"result,omitempty"`
	Error  *Error          `json:"error,omitempty"`
}

// VersionRecord says which branch the workflow's code took at a call of Version.
type VersionRecord struct {
	Change  string `json:"change"`
	Version int    `json:"version"`
}

// CallRecord tells a replay how the workflow's code got the preceding inputs, for example several at once. Without
// this record, the code got one input and saw that input's time.
type CallRecord struct {
	// Inputs is the number of inputs that the workflow's code got together. It is absent if there was one input.
	Inputs int `json:"inputs,omitempty"`
	// Time is the run's time. It is absent if it equals the last input's time, or if the workflow's code
	// did not ask for it.
	Time time.Time `json:"time,omitzero"`
	// Held says that the workflow's code produced nothing from the preceding inputs, or was not called yet.
	// The code is called with these and the next inputs together.
	Held bool `json:"held,omitempty"`
	// Ordered says that timers woke the workflow's code in order of arrival: after all earlier inputs, and
	// before all later inputs.
	Ordered bool `json:"ordered,omitempty"`
	// Undecoded is how many values the workflow's code could not decode.
	Undecoded int `json:"undecoded,omitempty"`
}

// InputChange says that steps or other calls with this name got different inputs in a replay than in the
// original execution. The run has continued anyway.
type InputChange struct {
	Kind  string `json:"kind"` // the kind of the calls: "step", "request", "child", "event" or "send"
	Name  string `json:"name,omitempty"`
	First uint64 `json:"first"` // the number of the first such call
}

// EndRecord is how a run ended.
type EndRecord struct {
	Result json.RawMessage `json:"result,omitempty"`
	Error  *Error          `json:"error,omitempty"`
	Input  json.RawMessage `json:"input,omitempty"` // the next run's input, after ContinueAsNew
	// Compensated is true if the run failed or was canceled, and its compensations have done work.
	Compensated bool `json:"compensated,omitempty"`
}

// These values of Unhandled.Kind summarize several signals that a run has not read. The data is a SignalCount.
const (
	// UnhandledUnread counts the signals of one name that are in the history, but that the workflow's code
	// has not read. They are always the latest signals of that name.
	UnhandledUnread = "signals.unread"
	// UnhandledPassed counts the unread signals that have gone to the next run with the same id.
	UnhandledPassed = "signals.passed"
)

// SignalCount counts the signals with one name. If Name is empty, the signals may have any names.
type SignalCount struct {
	Name  string `json:"name,omitempty"`
	Count int    `json:"count"`
}

// Unhandled describes an input, such as a signal, that was still waiting when its run ended. It may instead hold a
// count of unread signals.
type Unhandled struct {
	Kind string          `json:"kind"`
	Data json.RawMessage `json:"data,omitempty"`
}

// MoveRecord says with which version of its code a run goes on.
type MoveRecord struct {
	Version uint32 `json:"version"`
	// Before is the previous version. It is absent if the run was reset after its version had changed.
	Before uint32 `json:"before,omitempty"`
}

// ResetRecord is the data of a KindReset event. It says which run was reset, and to which point of its history.
type ResetRecord struct {
	From     string         `json:"from"`     // the number of the run that was reset
	Revision event.Revision `json:"revision"` // the last revision that is kept
	Reason   string         `json:"reason,omitempty"`
	// Failures are the revisions of earlier step failures that the reset discards. These steps get new attempts.
	Failures []event.Revision `json:"failures,omitempty"`
	// Children are the sequence numbers of the child runs that are not started again. Their results follow
	// in the history.
	Children []uint64 `json:"children,omitempty"`
	// Retry says that this reset is a retry of the run, so the run keeps all its effect ids.
	Retry bool `json:"retry,omitempty"`
	// Key is the new hash from which the run's effect ids are made. It applies to the steps and other calls
	// that are unfinished at the reset, and to all later calls.
	Key string `json:"key,omitempty"`
}
