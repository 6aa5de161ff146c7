package run

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Error is an error as the journal keeps it. A workflow's code gets it from a step, a child or a
// request that failed, wherever that ran.
type Error struct {
	// Type names the kind of error, for errors.Is and for retry policies. It is the type that the code set, or
	// else the Go type's name. edri's own types begin with "edri.".
	Type    string `json:"type"`
	Message string `json:"message"`
	// Details are JSON that the code added. Details above 256 KiB are not kept, and the message then says so.
	Details json.RawMessage `json:"details,omitempty"`
	// Final says that the operation must not be retried.
	Final bool `json:"final,omitempty"`
	// Wrapped lists the errors from NewError that the failed code has wrapped or joined, so that errors.Is finds them.
	Wrapped []WrappedError `json:"wrapped,omitempty"`

	notes Notes `json:"-"`
	// original is set if a coroutine has returned an error of another type.
	original *originalError `json:"-"`
	// toWrap becomes Wrapped when the error is recorded; see ToRecorded.
	toWrap []WrappedError `json:"-"`
	// parent is the run whose child has failed with this error, if that run must record a match in Wrapped.
	parent Code `json:"-"`
	// droppedBytes is the size of details that were too large to keep, until ToRecorded notes that in the message.
	droppedBytes int `json:"-"`
}

// Types of errors of edri itself.
const (
	ErrorTimeout    = "edri.timeout"     // Details says which timeout expired
	ErrorCanceled   = "edri.canceled"    // the run was asked to end
	ErrorTerminated = "edri.terminated"  // a child was ended from outside
	ErrorPanic      = "edri.panic"       // a step panicked
	ErrorWorkerLost = "edri.worker_lost" // the last attempt's worker is gone
	ErrorTooLarge   = "edri.too_large"   // a value is too large for a history; see docs/reference/workflows/errors.md
	// ErrorCompacted says that past events for which the run waits may have been deleted. Details has the
	// oldest position that still exists.
	ErrorCompacted = "edri.compacted"
	ErrorNotFound  = "edri.not_found"
	ErrorExists    = "edri.exists"
	ErrorInvalid   = "edri.invalid"
	ErrorRefused   = "edri.refused"   // the effects of a step cannot be committed
	ErrorUnhandled = "edri.unhandled" // the run ended before it handled the update
	ErrorUnknown   = "edri.outcome_unknown"
	ErrorQuota     = "edri.quota_exceeded" // more steps, timers or children than a run may have open, or a full queue
)

func (e *Error) Error() string {
	if e.Message == "" {
		return e.Type
	}
	return e.Type + ": " + e.Message
}

// Is reports whether target is an Error of the same type, so that errors.Is works with
// &Error{Type: "..."}. It also tests the errors in Wrapped. For the error of a coroutine (see Go), it
// tests the error that the coroutine returned.
func (e *Error) Is(target error) bool {
	if e.matches(target) || e.wraps(target) {
		return true
	}
	return e != nil && e.original != nil && errors.Is(e.original.err, target) && e.original.isVisible()
}

// matches compares only the recorded type and message with target.
func (e *Error) matches(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Type == e.Type && (t.Message == "" || t.Message == e.Message)
}

// As lets errors.As find the error that a coroutine has returned; see Go.
func (e *Error) As(target any) bool {
	if e == nil || e.original == nil {
		return false
	}
	trial := reflect.New(reflect.TypeOf(target).Elem()).Interface() // target must not change without a match
	return errors.As(e.original.err, trial) && e.original.isVisible() && errors.As(e.original.err, target)
}

// Decode reads the details into v.
func (e *Error) Decode(v any) error {
	if e.droppedBytes > 0 {
		return TooLarge("details of error "+e.Type, e.droppedBytes, MaxDetails)
	}
	return json.Unmarshal(e.Details, v)
}

const (
	// maxWrapped and maxWrappedBytes limit Error.Wrapped: the number of errors, and the type and message of each.
	maxWrapped      = 8
	maxWrappedBytes = 4 << 10
	// changeWrapped names the change of behaviour (see Version) by which errors.Is finds an error that a child has
	// wrapped. The parent's earlier worker may have ignored Error.Wrapped, so the parent records its first match.
	changeWrapped = "edri.wrapped"
)

// WrappedError has the type and the own message of an Error that another error has wrapped.
type WrappedError struct {
	Type    string `json:"type"`
	Message string `json:"message"`
}

// appendWrapped appends the program's own errors that err is or wraps. It leaves out edri's types, because a joined
// cancellation must not make a failure count as canceled.
func appendWrapped(list []WrappedError, err error) []WrappedError {
	if e, ok := err.(*Error); ok && e != nil {
		for _, w := range slices.Concat(e.toWrap, e.Wrapped, []WrappedError{{e.Type, e.Message}}) {
			fits := len(list) < maxWrapped && len(w.Type)+len(w.Message) <= maxWrappedBytes
			if fits && !strings.HasPrefix(w.Type, "edri.") && !slices.Contains(list, w) {
				list = append(list, w)
			}
		}
	}
	for _, inner := range Unwrap(err) {
		list = appendWrapped(list, inner)
	}
	return list
}

// wraps reports whether target is among the errors in e.Wrapped.
func (e *Error) wraps(target error) bool {
	matches := func(w WrappedError) bool { return (&Error{Type: w.Type, Message: w.Message}).matches(target) }
	return e != nil && slices.ContainsFunc(e.Wrapped, matches) && (e.parent == nil || e.parent.ShowsMatch(changeWrapped))
}

// changeErrors names the change of behaviour (see Version) by which errors.Is and errors.As find the error that a
// coroutine has returned. A run records it at the first match. Error has no Unwrap, because Unwrap cannot see a match.
const changeErrors = "edri.errors"

// originalError is an error as a coroutine has returned it. It is not recorded, because each replay creates it again.
type originalError struct {
	code Code
	err  error
}

func (o *originalError) isVisible() bool { return o.code.ShowsMatch(changeErrors) }

// WrapsFailure reports whether err is or wraps the failure of an operation. Unlike errors.Is, it never records
// changeErrors, so the worker's own checks leave the history unchanged.
func WrapsFailure(err, failure error) bool {
	if e, ok := err.(*Error); ok {
		return e.matches(failure)
	}
	return slices.ContainsFunc(Unwrap(err), func(inner error) bool { return WrapsFailure(inner, failure) })
}

// Notes say what a worker knows about an error, beside the recorded fields.
type Notes struct {
	// Signal is the name of the signal that could not be decoded. It is empty for all other errors.
	Signal string
	// Stack is the stack trace of a step's error, if it is known; see StepRecord.Stack.
	Stack string
	// RetryIn replaces the backoff before a step's next attempt, if it is positive.
	RetryIn time.Duration
}

// NotesOf returns the notes of e, which the caller may change.
func NotesOf(e *Error) *Notes { return &e.notes }

// Code is the code of a run that gets an error.
type Code interface {
	// ShowsMatch reports whether the caller may see a match of errors that the named change has added.
	ShowsMatch(change string) bool
}

// ChildError returns a child's error for a parent that must record a match in Error.Wrapped; see changeWrapped.
func ChildError(e *Error, parent Code) *Error {
	made := *e
	made.parent = parent
	return &made
}

// CoroutineError converts the error that a coroutine of the code has returned.
func CoroutineError(err error, code Code) *Error {
	e := ToError(err)
	if error(e) == err {
		return e
	}
	made := *e
	made.original = &originalError{code, err}
	return &made
}

// WithSuffix converts err, and adds a text to its message.
func WithSuffix(err error, suffix string) *Error {
	made := *ToError(err)
	made.toWrap = appendWrapped(nil, err)
	made.Message += suffix
	return &made
}
