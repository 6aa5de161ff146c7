package raftlogger

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/hashicorp/go-hclog"
)

// New returns a logger for Raft whose lines go to logger. The callback reports whether the node is stopping.
//
// hclog hands lines to a sink next to writing them itself; with its own level at
// off only the sink is left. (Implementing hclog.Logger whole would need the
// standard library's log, which the module bans.)
func New(logger *slog.Logger, stopping func() bool) hclog.Logger {
	bridge := hclog.NewInterceptLogger(&hclog.LoggerOptions{Output: io.Discard, Level: hclog.Off})
	bridge.RegisterSink(&sink{logger.With("component", "raft"), stopping})
	return bridge
}

type sink struct {
	logger   *slog.Logger
	stopping func() bool
}

var _ hclog.SinkAdapter = (*sink)(nil)

// Accept writes one line of Raft's.
func (s *sink) Accept(name string, level hclog.Level, msg string, args ...any) {
	to := s.levelOf(level, msg, args)
	ctx := context.Background() // the lines belong to no request
	if level == hclog.Off || !s.logger.Enabled(ctx, to) {
		return
	}
	attrs := make([]slog.Attr, 0, len(args)/2+2)
	if name != "" && name != "raft" {
		attrs = append(attrs, slog.String("name", name))
	}
	for len(args) >= 2 {
		key, ok := args[0].(string)
		if !ok {
			key = fmt.Sprint(args[0])
		}
		attrs = append(attrs, slog.Any(strings.ReplaceAll(key, "-", "_"), plain(args[1])))
		args = args[2:]
	}
	if len(args) == 1 { // a key without value, or a stack trace
		attrs = append(attrs, slog.Any("extra", plain(args[0])))
	}
	s.logger.LogAttrs(ctx, to, msg, attrs...)
}

// plain turns hclog's own kinds of values into ordinary ones.
func plain(v any) any {
	switch v := v.(type) {
	case hclog.Format:
		if len(v) == 0 {
			return ""
		}
		if format, ok := v[0].(string); ok {
			return fmt.Sprintf(format, v[1:]...)
		}
		return fmt.Sprint(v...)
	case hclog.CapturedStacktrace:
		return string(v)
	case error, slog.LogValuer:
		return v
	case fmt.Stringer:
		return v.String()
	}
	return v
}
