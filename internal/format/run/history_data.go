package run

import (
	"encoding/json"
	"time"

	"github.com/edri-io/edri/event"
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
	// docs/reference/workflows/interruptions.md explains the values.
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
