package warnings

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
)

// CodeKey is the attribute of a log record that has the warning's code.
const CodeKey = "code"

// Reporter has a program's settings for warnings. The zero Reporter logs every warning to slog.Default.
type Reporter struct {
	Logger *slog.Logger // nil: slog.Default
	// Silence lists the codes that are not logged, separated by commas. It never turns off an error.
	Silence string
	// Defaults decides which mistakes are errors.
	Defaults defaults.Version
	// Level raises the level of the log records above slog.LevelWarn.
	Level slog.Level

	once  bool
	topic string
}

// Once returns a Reporter that logs a code only once for this topic and logger. An error is returned every time.
func (r Reporter) Once(topic ...string) Reporter {
	r.once = true
	r.topic = strings.Join(topic, "\x00")
	return r
}

// Warn logs a warning. args are pairs of keys and values, as in slog.
//
// If the warning is a mistake that the defaults refuse, Warn logs nothing and returns an error with the code invalid.
// For advice, the result is always nil.
func (r Reporter) Warn(w Warning, message string, args ...any) error {
	if w.IsError(r.Defaults) {
		return event.Errorf(event.CodeInvalid, "%s", w.Label(message+details(args)))
	}
	logger := cmp.Or(r.Logger, slog.Default())
	if r.Silences(w) || r.once && !logged.add(logger, w.Code, r.topic) {
		return nil
	}
	logger.Log(context.Background(), max(r.Level, slog.LevelWarn), message, append(slices.Clip(args), CodeKey, w.Code)...)
	return nil
}

// Silences reports whether Silence has the warning's code.
func (r Reporter) Silences(w Warning) bool {
	for code := range strings.SplitSeq(r.Silence, ",") {
		if w.Code != "" && strings.TrimSpace(code) == w.Code {
			return true
		}
	}
	return false
}

// details formats the arguments of a warning for an error's message.
func details(args []any) string {
	if len(args) == 0 {
		return ""
	}
	var pairs []string
	for _, a := range slog.Group("", args...).Value.Group() {
		pairs = append(pairs, fmt.Sprintf("%s %q", a.Key, a.Value))
	}
	return " (" + strings.Join(pairs, ", ") + ")"
}
