package workflows

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows/internal/errortext"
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

	// signal is the name of the signal that could not be decoded. It is empty for all other errors.
	signal string `json:"-"`
	// stack is the stack trace of a step's error, if it is known; see StepRecord.Stack.
	stack string `json:"-"`
	// original is set if a coroutine has returned an error of another type.
	original *originalError `json:"-"`
	// toWrap becomes Wrapped when the error is recorded; see toRecorded.
	toWrap []WrappedError `json:"-"`
	// parent is the run whose child has failed with this error, if that run must record a match in Wrapped.
	parent *machine `json:"-"`
	// retryIn replaces the backoff before a step's next attempt, if it is positive.
	retryIn time.Duration `json:"-"`
	// droppedBytes is the size of details that were too large to keep, until toRecorded notes that in the message.
	droppedBytes int `json:"-"`
}

// Types of errors of edri itself.
const (
	ErrorTimeout    = "edri.timeout"     // Details says which timeout expired
	ErrorCanceled   = "edri.canceled"    // the run was asked to end
	ErrorTerminated = "edri.terminated"  // a child was ended from outside
	ErrorPanic      = "edri.panic"       // a step panicked
	ErrorWorkerLost = "edri.worker_lost" // the last attempt's worker is gone
	ErrorTooLarge   = "edri.too_large"   // a value is too large for a history; see docs/reference/workflows/limits.md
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
	for _, inner := range wrapped(err) {
		list = appendWrapped(list, inner)
	}
	return list
}

// toRecorded is toError for an error that leaves a step or a run. Only such an error gets Error.Wrapped. An error that
// stays in a workflow's code is created again by each replay, and must match as it did in earlier releases.
func toRecorded(err error) *Error {
	e := toError(err)
	if e == nil || len(e.toWrap) == 0 && e.droppedBytes == 0 {
		return e
	}
	made := *e
	if len(e.toWrap) > 0 {
		made.Wrapped, made.toWrap = e.toWrap, nil
	}
	if e.droppedBytes > 0 {
		loss := fmt.Sprintf("%s%d bytes are more than %d)", incomplete, e.droppedBytes, maxDetails)
		made.Message, made.droppedBytes = errortext.Cut(e.Message, maxMessage-len(loss))+loss, 0
	}
	return &made
}

// childError returns a child's error as the parent's code gets it; see changeWrapped.
func (m *machine) childError(err error) error {
	e, _ := err.(*Error)
	if e == nil || len(e.Wrapped) == 0 || m.rules() >= replayrules.Defaults07 {
		return err
	}
	made := *e
	made.parent = m
	return &made
}

// wraps reports whether target is among the errors in e.Wrapped.
func (e *Error) wraps(target error) bool {
	matches := func(w WrappedError) bool { return (&Error{Type: w.Type, Message: w.Message}).matches(target) }
	return e != nil && slices.ContainsFunc(e.Wrapped, matches) && (e.parent == nil || e.parent.showsMatch(changeWrapped))
}

// changeErrors names the change of behaviour (see Version) by which errors.Is and errors.As find the error that a
// coroutine has returned. A run records it at the first match. Error has no Unwrap, because Unwrap cannot see a match.
const changeErrors = "edri.errors"

// originalError is an error as a coroutine has returned it. It is not recorded, because each replay creates it again.
type originalError struct {
	m   *machine
	err error
}

// coroutineError converts the error that a coroutine has returned.
func (m *machine) coroutineError(err error) *Error {
	e := toError(err)
	if error(e) == err {
		return e
	}
	made := *e
	made.original = &originalError{m, err}
	return &made
}

// As lets errors.As find the error that a coroutine has returned; see Go.
func (e *Error) As(target any) bool {
	if e == nil || e.original == nil {
		return false
	}
	trial := reflect.New(reflect.TypeOf(target).Elem()).Interface() // target must not change without a match
	return errors.As(e.original.err, trial) && e.original.isVisible() && errors.As(e.original.err, target)
}

func (o *originalError) isVisible() bool { return o.m.showsMatch(changeErrors) }

// showsMatch reports whether the caller may see a match of errors that a change has added. A replay must take the
// branch that the run took before.
func (m *machine) showsMatch(change string) bool {
	if m.co.closing.Load() || !onCoroutine() || m.enter().readOnly {
		return true
	}
	return m.adopts(change)
}

// wrapsFailure reports whether err is or wraps the failure of an operation. Unlike errors.Is, it never records
// changeErrors, so the worker's own checks leave the history unchanged.
func wrapsFailure(err, failure error) bool {
	if e, ok := err.(*Error); ok {
		return e.matches(failure)
	}
	return slices.ContainsFunc(wrapped(err), func(inner error) bool { return wrapsFailure(inner, failure) })
}
