package main

import (
	"fmt"

	"github.com/edri-io/edri/event"
)

// maxErrorsTold is how many last errors of a list go to standard error.
const maxErrorsTold = 20

const lastErrorsHelp = `If the output is redirected to a pipe or a file, these errors go to standard error, unless
you give --failing or --error.`

// lastErrors shows the last errors of a list's rows. Scripts take a row's last word for its name, so
// an error stands in its row only on a terminal, or if the user has asked for errors.
type lastErrors struct {
	inRows bool
	lines  []string
	others int // beyond maxErrorsTold
}

func (a *app) newLastErrors(asked bool) *lastErrors {
	return &lastErrors{inRows: asked || onTerminal(unfiltered(a.stdout))}
}

// add ends a row with its error, or keeps the error for tell. The error may be empty.
func (e *lastErrors) add(row []byte, name, text string) []byte {
	switch {
	case text == "":
	case e.inRows:
		return fmt.Appendf(row, "  [%s]", preview([]byte(text)))
	case len(e.lines) < maxErrorsTold:
		e.lines = append(e.lines, fmt.Sprintf("%s  [%s]", name, preview([]byte(text))))
	default:
		e.others++
	}
	return row
}

// tell writes the kept errors to standard error.
func (e *lastErrors) tell(a *app) {
	for _, line := range e.lines {
		a.note(line)
	}
	if e.others > 0 {
		a.note(event.FormatCount(e.others, "more row has", "more rows have") + " a note or an error; --failing lists the errors")
	}
}
