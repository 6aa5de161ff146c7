package warnings

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
)

// CodeKey is the attribute of a log record that has the warning's code.
const CodeKey = "code"

// Reporter has a program's settings for warnings. The zero Reporter logs every warning to slog.Default.
type Reporter struct {
	Logger *slog.Logger // nil: slog.Default
	// Silence lists the codes that are not logged, separated by commas.
	Silence string
	// Level raises the level of the log records above slog.LevelWarn.
	Level slog.Level

	once  bool
	topic string
}

// Once returns a Reporter that logs a code only once for this topic and logger.
func (r Reporter) Once(topic ...string) Reporter {
	r.once = true
	r.topic = strings.Join(topic, "\x00")
	return r
}

// Warn logs a warning. args are pairs of keys and values, as in slog.
func (r Reporter) Warn(w Warning, message string, args ...any) {
	logger := cmp.Or(r.Logger, slog.Default())
	if r.Silences(w) || r.once && !logged.add(logger, w.Code, r.topic) {
		return
	}
	logger.Log(context.Background(), max(r.Level, slog.LevelWarn), message, append(slices.Clip(args), CodeKey, w.Code)...)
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
