package workflows

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/workflows/internal/errortext"
)

// incomplete begins the note in the message of an error whose details have lost data.
const incomplete = " (its details are incomplete: "

// NewError returns an error that keeps its type and details when it is recorded. details is stored as JSON, and
// may be nil. The error of a step says in its message if the encoding has lost data.
func NewError(typ, message string, details any) *Error {
	e := &Error{Type: typ, Message: message}
	if details != nil {
		data, err := json.Marshal(details)
		if err != nil {
			data, _ = json.Marshal(fmt.Sprintf("details of type %T: %v", details, err))
		} else {
			_ = lossless.Remember(data, "details of error "+typ, details, lossless.OwnType) // fails only for SameType
			logLossInWorkflow(lossless.Refusal(data))
		}
		e.Details = data
	}
	return e
}

// withLoss returns a step's error with a note if its details have lost data.
func (t *task) withLoss(e *Error) *Error {
	loss := lossRules(t.r.run.Rules).refusal(e.Details)
	if loss == nil || strings.Contains(e.Message, incomplete) {
		return e
	}
	noted := *e
	noted.Message += incomplete + refusal(loss).Message + ")"
	return noted.bounded()
}

// logLossInWorkflow logs a loss of data, which may be nil, if the caller is workflow code. It reports whether it has done
// so. Such code must not be told of the loss, because a replay must behave as the original execution did.
func logLossInWorkflow(loss error) bool {
	if loss == nil || !onCoroutine() {
		return false
	}
	warnings.Process().Warn(warnings.LossyValue, lossless.Message, "loss", loss.Error())
	return true
}

// Final returns an error like err that prevents further retries.
func Final(err error) error {
	if err == nil {
		return nil
	}
	e := *toError(err)
	e.Final = true
	return &e
}

// Decode reads the details into v.
func (e *Error) Decode(v any) error {
	if e.droppedBytes > 0 {
		return tooLarge("details of error "+e.Type, e.droppedBytes, maxDetails)
	}
	return json.Unmarshal(e.Details, v)
}

// toError converts err to an *Error that is small enough for an event. If err wraps an *Error, that error
// supplies Type, Details and Final. Otherwise the type comes from an event.Error's code, or from typeName.
func toError(err error) *Error {
	if err == nil {
		return nil
	}
	return asError(err).bounded()
}

func asError(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		if error(e) == err {
			return e
		}
		made := *e
		made.Message = err.Error()
		made.toWrap = appendWrapped(nil, err)
		return &made
	}
	made := &Error{Type: typeName(err), Message: err.Error(), stack: errortext.Stack(err)}
	if e, ok := errors.AsType[*event.Error](err); ok {
		made.Type = "edri." + string(e.Code)
	}
	return made
}

// anonymous is the type of errors that have no type of their own.
const anonymous = "error"

// typeName returns the type name of the outermost error in the chain, skipping the generic types of packages
// errors and fmt.
func typeName(err error) string {
	switch {
	case errors.Is(err, context.Canceled):
		return ErrorCanceled
	case errors.Is(err, context.DeadlineExceeded):
		return ErrorTimeout
	}
	for ; err != nil; err = errors.Unwrap(err) {
		name := goTypeName(err)
		if !strings.HasPrefix(name, "errors.") && !strings.HasPrefix(name, "fmt.") {
			return name
		}
	}
	return anonymous
}

func goTypeName(err error) string { return strings.TrimLeft(reflect.TypeOf(err).String(), "*") }

// wrapped returns the errors that err wraps directly.
func wrapped(err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	if inner := errors.Unwrap(err); inner != nil {
		return []error{inner}
	}
	return nil
}

// invalid returns the error for an invalid call. It is final, because a retry cannot fix it.
func invalid(format string, args ...any) *Error {
	return &Error{Type: ErrorInvalid, Final: true, Message: fmt.Sprintf(format, args...)}
}

// refusal converts a validation error of package event to an *Error.
func refusal(err error) *Error {
	if e, ok := errors.AsType[*event.Error](err); ok {
		return invalid("%s", e.Message) // leave out the error code, which would repeat the error's type
	}
	return invalid("%v", err)
}

func tooLarge(what string, size, limit int) *Error {
	return &Error{
		Type: ErrorTooLarge, Final: true,
		Message: fmt.Sprintf("%s: %d bytes are more than %d", what, size, limit),
	}
}

// timedOut returns the error for the named timeout. It takes the error of the last attempt, which may be nil.
func timedOut(which string, last *Error) *Error {
	details := struct {
		Timeout string `json:"timeout"`
		Last    *Error `json:"last,omitempty"`
	}{which, last}
	return NewError(ErrorTimeout, which, details)
}

func canceled(reason string) *Error {
	return &Error{Type: ErrorCanceled, Message: reason, Final: true}
}
