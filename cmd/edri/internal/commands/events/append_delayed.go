package events

import (
	"context"
	"fmt"
	"time"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/server/explain"
)

// appendLater has an event appended at a time.
func appendLater(ctx context.Context, a *app.App, f appendFlags, e event.Event) error {
	at, err := flagvalue.ParseAhead("deliver-at", f.deliverAt, time.Now())
	if err != nil {
		return err
	}
	if at.Before(time.Now()) {
		a.Warn(warnings.DoubtfulTime, fmt.Sprintf("--deliver-at %s has passed: the event is appended at once", f.deliverAt))
	}
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	duplicate, err := c.AppendLater(ctx, f.Stream, e, at)
	if event.CodeOf(err) == event.CodeOutcomeUnknown {
		return fmt.Errorf("%w; the event may have been scheduled; to retry safely, repeat the command with --source %s --id %s --deliver-at %s", err, e.Source, e.ID, at.UTC().Format(time.RFC3339Nano))
	}
	if err != nil {
		return err
	}
	if a.Output != output.Text {
		return a.WriteJSON(struct {
			DeliverAt time.Time `json:"deliver_at"`
			Duplicate bool      `json:"duplicate"`
			ID        string    `json:"id"`
			Source    string    `json:"source"`
		}{at.UTC(), duplicate, e.ID, e.Source})
	}
	text := "waits until " + explain.Time(at)
	if duplicate {
		text += " already"
	}
	_, err = fmt.Fprintln(a.Stdout, text)
	return output.WrapWrite(err)
}
