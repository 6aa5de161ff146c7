package app

import (
	"context"
	"log/slog"

	"github.com/edri-io/edri/internal/format/unfinished"
	"github.com/edri-io/edri/internal/origin"
)

// onlyMoves is the log of a command without --verbose. It keeps the client's warning that it has moved
// to another epoch, because the command's output then mixes two histories. It also keeps the warning of a start.
type onlyMoves struct{ slog.Handler }

// Handle implements slog.Handler.
func (h onlyMoves) Handle(ctx context.Context, r slog.Record) error {
	if r.Message != origin.MovedWarning && r.Message != unfinished.StartWarning {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

func (a *App) clientLogger() *slog.Logger {
	if a.Verbose {
		return a.Logger()
	}
	return slog.New(onlyMoves{slog.NewTextHandler(a.Stderr, nil)})
}
