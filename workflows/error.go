package workflows

import (
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// Error is an error as the journal keeps it. A workflow's code gets it from a step, a child or a
// request that failed, wherever that ran.
type Error = run.Error

// Types of errors of edri itself.
const (
	ErrorTimeout    = run.ErrorTimeout    // Details says which timeout expired
	ErrorCanceled   = run.ErrorCanceled   // the run was asked to end
	ErrorTerminated = run.ErrorTerminated // a child was ended from outside
	ErrorPanic      = run.ErrorPanic      // a step panicked
	ErrorWorkerLost = run.ErrorWorkerLost // the last attempt's worker is gone
	ErrorTooLarge   = run.ErrorTooLarge   // a value is too large for a history; see docs/reference/workflows/errors.md
	// ErrorCompacted says that past events for which the run waits may have been deleted. Details has the
	// oldest position that still exists.
	ErrorCompacted = run.ErrorCompacted
	ErrorNotFound  = run.ErrorNotFound
	ErrorExists    = run.ErrorExists
	ErrorInvalid   = run.ErrorInvalid
	ErrorRefused   = run.ErrorRefused   // the effects of a step cannot be committed
	ErrorUnhandled = run.ErrorUnhandled // the run ended before it handled the update
	ErrorUnknown   = run.ErrorUnknown
	ErrorQuota     = run.ErrorQuota // more steps, timers or children than a run may have open, or a full queue
)

// WrappedError has the type and the own message of an Error that another error has wrapped.
type WrappedError = run.WrappedError

// Final returns an error like err that prevents further retries.
func Final(err error) error { return run.Final(err) }

// NewError returns an error that keeps its type and details when it is recorded. details is stored as JSON, and
// may be nil. The error of a step says in its message if the encoding has lost data.
func NewError(typ, message string, details any) *Error {
	return machine.NewError(typ, message, details)
}
