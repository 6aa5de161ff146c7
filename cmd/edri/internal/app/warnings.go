package app

import (
	"fmt"
	"io"
	"strings"

	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/ui/explain"
)

const warningPrefix = "edri: warning: "

// Silence returns the codes that --silence names, separated by commas.
func (a *App) Silence() string { return strings.Join(a.silence, ",") }

// Reporter returns a reporter that writes each warning as a line with a prefix.
func (a *App) Reporter(out io.Writer, prefix string) warnings.Reporter {
	write := func(line string) { fmt.Fprintln(out, prefix+explain.Printable(line)) }
	return warnings.Reporter{Logger: warnings.Lines(write), Silence: a.Silence()}
}

// Warn says that the command may not do what its author means. It writes to standard error, where no program takes
// the lines for output.
func (a *App) Warn(w warnings.Warning, messages ...string) {
	for _, message := range messages {
		a.Reporter(a.Stderr, warningPrefix).Warn(w, message)
	}
}

// WarnOfWhere is a callback for client.Reader.OnWhereWarnings.
func (a *App) WarnOfWhere(messages []string) { a.Warn(warnings.DoubtfulWhere, messages...) }

// WarnOperator reports a failure or the cluster's state, such as an alarm. It adds no code, and ignores --silence.
func (a *App) WarnOperator(messages ...string) {
	for _, message := range messages {
		a.Note(warningPrefix + explain.Printable(message))
	}
}
