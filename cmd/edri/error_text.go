package main

import (
	"errors"
	"strings"
)

// listError marks an error whose text may have a list, with a line for each item.
type listError struct{ error }

func (e listError) Unwrap() error { return e.error }

// keepLines marks an error whose line breaks ErrorText must keep.
func keepLines(err error) error { return listError{err} }

// errorText makes an error safe for a terminal. Only a listError keeps its line breaks.
func errorText(err error) string {
	if _, ok := errors.AsType[listError](err); !ok {
		return printable(err.Error())
	}
	lines := strings.Split(err.Error(), "\n")
	for i, line := range lines {
		lines[i] = printable(line)
	}
	return strings.Join(lines, "\n")
}
