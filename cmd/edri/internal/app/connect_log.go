package app

import (
	"context"
	"log/slog"
	"os"

	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/origin"
)

// withFlags has the client's warnings that a command rewords, so that they name flags instead of Go's fields.
// $name stands for an attribute of the log record.
var withFlags = map[string]string{
	warnings.CatchUpSkipped.Code:        "--catch-up all fires the missed times at once, so the overlap policy skips most of them; add --overlap buffer-all",
	warnings.JitterSkipsFires.Code:      "--jitter is longer than --every, so fires overlap and some are skipped; add --overlap buffer-all",
	warnings.ScheduleLimitRestarts.Code: "a new --limit counts from now: the schedule may fire $limit more, in addition to the $fired so far",
}

// clientLog is the log of a command's client. Without --verbose, it keeps only the warnings in withFlags, the warning
// of a start, and the move to another epoch, after which the command's output mixes two histories.
type clientLog struct {
	slog.Handler
	app *App
}

// Handle implements slog.Handler.
func (h clientLog) Handle(ctx context.Context, r slog.Record) error {
	switch w := warnings.Of(r); {
	case withFlags[w.Code] != "":
		h.app.Warn(w, os.Expand(withFlags[w.Code], func(key string) string { return warnings.Attribute(r, key) }))
	case h.app.Verbose, w.Code == warnings.DoubtfulStart.Code, r.Message == origin.MovedWarning:
		return h.Handler.Handle(ctx, r)
	}
	return nil
}

func (a *App) clientLogger() *slog.Logger { return slog.New(clientLog{a.WorkerLogger().Handler(), a}) }
