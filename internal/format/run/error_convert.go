package run

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run/errortext"
)

// Incomplete begins the note in the message of an error whose details have lost data.
const Incomplete = " (its details are incomplete: "

// Final returns an error like err that prevents further retries.
func Final(err error) error {
	if err == nil {
		return nil
	}
	e := *ToError(err)
	e.Final = true
	return &e
}

// ToError converts err to an *Error that is small enough for an event. If err wraps an *Error, that error
// supplies Type, Details and Final. Otherwise the type comes from an event.Error's code, or from TypeName.
func ToError(err error) *Error {
	if err == nil {
		return nil
	}
	return Bounded(AsError(err))
}

// ToRecorded is ToError for an error that leaves a step or a run. Only such an error gets Error.Wrapped. An error that
// stays in a workflow's code is created again by each replay, and must match as it did in earlier releases.
func ToRecorded(err error) *Error {
	e := ToError(err)
	if e == nil || len(e.toWrap) == 0 && e.droppedBytes == 0 {
		return e
	}
	made := *e
	if len(e.toWrap) > 0 {
		made.Wrapped, made.toWrap = e.toWrap, nil
	}
	if e.droppedBytes > 0 {
		loss := fmt.Sprintf("%s%d bytes are more than %d)", Incomplete, e.droppedBytes, MaxDetails)
		made.Message, made.droppedBytes = errortext.Cut(e.Message, MaxMessage-len(loss))+loss, 0
	}
	return &made
}

func AsError(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		if error(e) == err {
			return e
		}
		made := *e
		made.Message = err.Error()
		made.toWrap = appendWrapped(nil, err)
		return &made
	}
	made := &Error{Type: TypeName(err), Message: err.Error(), notes: Notes{Stack: errortext.Stack(err)}}
	if e, ok := errors.AsType[*event.Error](err); ok {
		made.Type = "edri." + string(e.Code)
	}
	return made
}

// Anonymous is the type of errors that have no type of their own.
const Anonymous = "error"

// TypeName returns the type name of the outermost error in the chain, skipping the generic types of packages
// errors and fmt.
func TypeName(err error) string {
	switch {
	case errors.Is(err, context.Canceled):
		return ErrorCanceled
	case errors.Is(err, context.DeadlineExceeded):
		return ErrorTimeout
	}
	for ; err != nil; err = errors.Unwrap(err) {
		name := GoTypeName(err)
		if !strings.HasPrefix(name, "errors.") && !strings.HasPrefix(name, "fmt.") {
			return name
		}
	}
	return Anonymous
}

// GoTypeName returns the name under which a history records the Go type of an error. edri's own types keep the names that
// they had in package workflows.
func GoTypeName(err error) string {
	switch err.(type) {
	case *Error:
		return "workflows.Error"
	case *Divergence:
		return "workflows.Divergence"
	case *Continuation:
		return "workflows.continued"
	case TimeoutError:
		return "workflows.timeoutError"
	case RefusedResult:
		return "workflows.refusedResult"
	}
	return strings.TrimLeft(reflect.TypeOf(err).String(), "*")
}

// Unwrap returns the errors that err wraps directly.
func Unwrap(err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	if inner := errors.Unwrap(err); inner != nil {
		return []error{inner}
	}
	return nil
}
