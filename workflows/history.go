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

// Kinds of the inputs (entries) that the cluster puts into a run's inbox. The comment beside each kind
// names the type or the fields of its data.
const (
	KindStarted         = "started"           // Started; the first event, never in the inbox
	KindSignal          = "signal.received"   // SignalReceived
	KindUpdate          = "update.accepted"   // UpdateReceived
	KindTimerFired      = "timer.fired"       // Seq
	KindResponse        = "request.completed" // ResponseReceived
	KindRequestExpired  = "request.expired"   // Seq
	KindEvent           = "event.received"    // EventReceived
	KindChildCompleted  = "child.completed"   // ChildEnded
	KindChildFailed     = "child.failed"      // ChildEnded
	KindCancelRequested = "cancel.requested"  // Note
	// KindWorkerLost says that the worker which had the run is gone. The attempt of each running step
	// ends.
	KindWorkerLost = "worker.lost" // Note
	// KindRetryRequested lets the steps that blocked the run start again.
	KindRetryRequested = "retry.requested" // Note
	// KindStepResolved says that a person gave a step its result or its error.
	KindStepResolved = "step.resolved" // StepResolved
	// These are a queue's answers. KindPermitGranted lets an attempt of a step begin, and KindPermitRefused
	// fails the step.
	KindPermitGranted = "permit.granted" // seq, queue, and valid_ms if the permit expires
	KindPermitRefused = "permit.refused" // seq, error
	// With these kinds, the cluster answers KindRunStarted, KindSignalSent and KindEventDelayed, in the same commit.
	KindSendCompleted = "send.completed" // seq; run: the other run's number
	KindSendFailed    = "send.failed"    // seq, error
	// KindReset marks the point of a reset in the new run's history. There the workflow's code asks again
	// for the operations that it was waiting for. The event never passes through the run's inbox.
	KindReset = "reset" // ResetRecord
)

// Kinds of the history events that a worker makes. The comment beside each kind names the type of its data,
// and the command that comes with it.
const (
	KindStepStarted     = "step.started"   // StepRecord; only of steps that run at most once
	KindStepHeartbeat   = "step.heartbeat" // StepRecord; the attempt goes on
	KindStepCompleted   = "step.completed" // StepRecord
	KindStepFailed      = "step.failed"    // StepRecord; with SetTimer if it is retried
	KindTimerSet        = "timer.set"      // TimerRecord, with SetTimer
	KindTimerCanceled   = "timer.canceled" // Seq, with CancelTimer
	KindRequestSent     = "request.sent"   // RequestRecord, with SendRequest
	KindRequestDropped  = "request.dropped"
	KindEventAwaited    = "event.awaited" // AwaitRecord, with AwaitEvent
	KindEventDropped    = "event.dropped"
	KindChildStarted    = "child.started"    // ChildRecord, with StartChild
	KindChildCanceled   = "child.canceled"   // Seq, with CancelChild
	KindUpdateCompleted = "update.completed" // UpdateRecord, with FinishUpdate
	KindVersionMarked   = "version.marked"   // VersionRecord
	KindCalled          = "code.called"      // CallRecord; follows the inputs that it describes
	KindIDsRecorded     = "ids.recorded"     // no data; carries Record.CallIDs if no other record can
	KindInputChanged    = "input.changed"    // InputChange; a replay skips it
	KindAttributesSet   = "attributes.set"   // the attributes, with SetAttributes
	KindPermitAsked     = "permit.asked"     // seq, name, attempt, queue, key; with AskPermit
	KindPermitDropped   = "permit.dropped"   // Seq, with DropPermit
	KindRunStarted      = "run.started"      // seq, type, id; with Send
	KindSignalSent      = "signal.sent"      // seq, name, id; with Send
	KindEventDelayed    = "event.delayed"    // seq, type, at; with Send
	KindCompleted       = "completed"        // EndRecord, with End
	KindFailed          = "failed"           // EndRecord, with End
	KindCanceled        = "canceled"         // EndRecord, with End
	KindContinued       = "continued"        // EndRecord, with End
)

// Kinds of events that the cluster adds for readers; a replay skips them.
const (
	KindPaused     = "paused"     // Note
	KindResumed    = "resumed"    // Note
	KindTerminated = "terminated" // Note
	KindTimedOut   = "timed_out"  // Note
	KindUnhandled  = "unhandled"  // Unhandled
	// KindMoved says that the run begins with another version of its code than it was started with.
	KindMoved = "moved" // MoveRecord
)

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

// UpdateReceived is an accepted update in a history. While the update is still in the run's inbox, it is
// not validated yet.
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
	// Suspect is the state of a step that may have killed its worker; docs/workflows-reference.md lists the values.
	Suspect string `json:"suspect,omitempty"`
}

// StepResolved is the result or the error that a person gave a step. It has no effect if the step
// had ended by then.
type StepResolved struct {
	// Seq is absent if no worker could say which step was open. The first open step with this name
	// is then meant.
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
}

// RequestRecord describes one attempt of a request.
type RequestRecord struct {
	Seq     uint64 `json:"seq"`
	Name    string `json:"name"` // the event's type
	Attempt int    `json:"attempt"`
	Timeout string `json:"timeout"`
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

// CallRecord describes a call of the workflow's code, if the input events before it are not enough for a
// replay. A call without this record had one input and used that input's time.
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
	Kind  string `json:"kind"` // step, request, child or send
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

// Kinds of Unhandled that stand for several signals. Their data is a SignalCount.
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

// Unhandled is an input in the inbox that the run had not consumed when it ended, or a count of unread signals.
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

// ResetRecord names the run, and the place in it, that a run was reset from.
type ResetRecord struct {
	From     string         `json:"from"`     // the number of the run that was reset
	Revision event.Revision `json:"revision"` // the last revision that is kept
	Reason   string         `json:"reason,omitempty"`
	// Failures are the revisions, before the reset point, of failed steps that get new attempts.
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
