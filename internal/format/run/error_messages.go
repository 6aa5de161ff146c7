package run

import (
	"errors"
	"fmt"

	"github.com/edri-io/edri/event"
)

// Invalid returns the error for an invalid call. It is final, because a retry cannot fix it.
func Invalid(format string, args ...any) *Error {
	return &Error{Type: ErrorInvalid, Final: true, Message: fmt.Sprintf(format, args...)}
}

// Refusal converts a validation error of package event to an *Error.
func Refusal(err error) *Error {
	if e, ok := errors.AsType[*event.Error](err); ok {
		return Invalid("%s", e.Message) // leave out the error code, which would repeat the error's type
	}
	return Invalid("%v", err)
}

func TooLarge(what string, size, limit int) *Error {
	return &Error{
		Type: ErrorTooLarge, Final: true,
		Message: fmt.Sprintf("%s: %d bytes are more than %d", what, size, limit),
	}
}

func Cancellation(reason string) *Error {
	return &Error{Type: ErrorCanceled, Message: reason, Final: true}
}
