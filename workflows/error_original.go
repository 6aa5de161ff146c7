package workflows

import (
	"errors"
	"reflect"
	"slices"
)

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
