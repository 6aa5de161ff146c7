package workflows

import (
	"encoding/json"
	"errors"
	"time"
)

// Error is an error as the journal keeps it. A workflow's code gets it from a step, a child or a
// request that failed, wherever that ran.
type Error struct {
	// Type names the kind of error, for errors.Is and for retry policies. It is the type that the code set, or
	// else the Go type's name. edri's own types begin with "edri.".
	Type    string `json:"type"`
	Message string `json:"message"`
	// Details are JSON that the code added.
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
}

// Types of errors of edri itself.
const (
	ErrorTimeout    = "edri.timeout"     // Details says which timeout expired
	ErrorCanceled   = "edri.canceled"    // the run was asked to end
	ErrorTerminated = "edri.terminated"  // a child was ended from outside
	ErrorPanic      = "edri.panic"       // a step panicked
	ErrorWorkerLost = "edri.worker_lost" // the last attempt's worker is gone
	ErrorTooLarge   = "edri.too_large"   // a value is too large for a history; see docs/workflows-reference.md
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
