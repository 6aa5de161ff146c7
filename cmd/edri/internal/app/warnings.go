package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/server/explain"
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
	reporter := a.Reporter(a.Stderr, warningPrefix)
	for _, message := range messages {
		reporter.Warn(w, message)
		if a.stop != nil && !reporter.Silences(w) {
			a.stop(warnings.ErrWarned)
		}
	}
}

// AddFailOnWarning gives a command the flag --fail-on-warning. With it, Warn ends the command's context, and the command fails.
func (a *App) AddFailOnWarning(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&a.FailOnWarning, "fail-on-warning", false, "exit with 1 if there is a warning that --silence does not hide")
}

func (a *App) failAtWarning(ctx context.Context, command func(context.Context) error) error {
	if !a.FailOnWarning {
		return command(ctx)
	}
	ctx, a.stop = context.WithCancelCause(ctx)
	defer a.stop(nil)
	err := command(ctx)
	return cmp.Or(Warned(ctx), err)
}

// Warned returns an error if a warning has ended a command's context.
func Warned(ctx context.Context) error {
	if err := context.Cause(ctx); errors.Is(err, warnings.ErrWarned) {
		return err
	}
	return nil
}

// WarnOfWhere is a callback for client.Reader.OnWhereWarnings.
func (a *App) WarnOfWhere(messages []string) { a.Warn(warnings.UnmatchedField, messages...) }

// WarnOperator reports a failure or the cluster's state, such as an alarm. It adds no code, and ignores --silence.
func (a *App) WarnOperator(messages ...string) {
	for _, message := range messages {
		a.Note(warningPrefix + explain.Printable(message))
	}
}
