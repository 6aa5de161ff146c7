package app

import (
	"context"
	"log/slog"

	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/origin"
)

// clientLog is the log of a command's client. Without --verbose, it keeps only the warning
// of a start, and the move to another epoch, after which the command's output mixes two histories.
type clientLog struct {
	slog.Handler
	app *App
}

// Handle implements slog.Handler.
func (h clientLog) Handle(ctx context.Context, r slog.Record) error {
	if h.app.Verbose || warnings.Of(r).Code == warnings.DoubtfulStart.Code || r.Message == origin.MovedWarning {
		return h.Handler.Handle(ctx, r)
	}
	return nil
}

func (a *App) clientLogger() *slog.Logger { return slog.New(clientLog{a.WorkerLogger().Handler(), a}) }
