package warnings

import (
	"context"
	"errors"
	"log/slog"
)

// ErrWarned ends a command that has the flag --fail-on-warning.
var ErrWarned = errors.New("a warning fails this command (--fail-on-warning); fix its cause, or accept it with --silence and its code")

// Lines returns a logger for a Reporter of the command line. It passes each warning to write, as its message and its
// code in brackets. It leaves other attributes out. If write is nil, it discards the warnings.
func Lines(write func(line string)) *slog.Logger { return slog.New(lineHandler(write)) }

type lineHandler func(string)

func (h lineHandler) Enabled(context.Context, slog.Level) bool { return h != nil }
func (h lineHandler) WithAttrs([]slog.Attr) slog.Handler       { return h }
func (h lineHandler) WithGroup(string) slog.Handler            { return h }

func (h lineHandler) Handle(_ context.Context, r slog.Record) error {
	h(Of(r).Label(r.Message))
	return nil
}

// Of returns a Warning with the code of a log record. The code is empty if the record has none.
func Of(r slog.Record) Warning {
	for a := range r.Attrs {
		if a.Key == CodeKey {
			return Warning{Code: a.Value.String()}
		}
	}
	return Warning{}
}
