package app

import (
	"errors"
	"strings"

	"github.com/edri-io/edri/server/explain"
)

// listError marks an error whose text may have a list, with a line for each item.
type listError struct{ error }

func (e listError) Unwrap() error { return e.error }

// KeepLines marks an error whose line breaks ErrorText must keep.
func KeepLines(err error) error { return listError{err} }

// ErrorText makes an error safe for a terminal. Only a listError keeps its line breaks.
func ErrorText(err error) string {
	if _, ok := errors.AsType[listError](err); !ok {
		return explain.Printable(err.Error())
	}
	lines := strings.Split(err.Error(), "\n")
	for i, line := range lines {
		lines[i] = explain.Printable(line)
	}
	return strings.Join(lines, "\n")
}

// ErrUnhealthy ends the command with the exit code for alarms.
var ErrUnhealthy = errors.New("the cluster needs a person")

// ErrInterrupted is the cause of the context's end after a signal.
var ErrInterrupted = errors.New("interrupted")
