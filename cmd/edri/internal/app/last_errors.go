package app

import (
	"fmt"

	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

// maxErrorsTold is how many last errors of a list go to standard error.
const maxErrorsTold = 20

// LastErrorsHelp describes LastErrors in a command's help.
const LastErrorsHelp = `If the output is redirected to a pipe or a file, these errors go to standard error, unless
you give --failing or --error.`

// LastErrors shows the last errors of a list's rows. Scripts take a row's last word for its name, so
// an error stands in its row only on a terminal, or if the user has asked for errors.
type LastErrors struct {
	inRows bool
	lines  []string
	others int // beyond maxErrorsTold
}

// NewLastErrors returns an empty LastErrors. Set asked if the user's flags select rows by their errors.
func (a *App) NewLastErrors(asked bool) *LastErrors {
	return &LastErrors{inRows: asked || output.OnTerminal(output.Unfiltered(a.Stdout))}
}

// Add ends a row with its error, or keeps the error for tell. The error may be empty.
func (e *LastErrors) Add(row []byte, name, text string) []byte {
	switch {
	case text == "":
	case e.inRows:
		return fmt.Appendf(row, "  [%s]", explain.Preview([]byte(text)))
	case len(e.lines) < maxErrorsTold:
		e.lines = append(e.lines, fmt.Sprintf("%s  [%s]", name, explain.Preview([]byte(text))))
	default:
		e.others++
	}
	return row
}

// Tell writes the kept errors to standard error.
func (e *LastErrors) Tell(a *App) {
	for _, line := range e.lines {
		a.Note(line)
	}
	if e.others > 0 {
		a.Note(plural.Count(e.others, "more row has", "more rows have") + " a note or an error; --failing lists the errors")
	}
}
