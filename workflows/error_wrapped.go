package workflows

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/base/defaults"
)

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
	if e == nil || len(e.toWrap) == 0 {
		return e
	}
	made := *e
	made.Wrapped, made.toWrap = e.toWrap, nil
	return &made
}

// childError returns a child's error as the parent's code gets it; see changeWrapped.
func (m *machine) childError(err error) error {
	e, _ := err.(*Error)
	if e == nil || len(e.Wrapped) == 0 || m.defaults() >= defaults.V07 {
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
