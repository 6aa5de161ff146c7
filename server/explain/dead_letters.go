package explain

import (
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// Redrive redrives the dead letters at the positions. Without positions, it is Client.RedriveAll, so the caller must
// have checked that the user means all.
func Redrive(ctx context.Context, c *client.Client, subscription string, positions []event.Position) (int, error) {
	if len(positions) == 0 {
		return c.RedriveAll(ctx, subscription)
	}
	return c.Redrive(ctx, subscription, positions...)
}

// Dismiss is like Redrive, but dismisses the dead letters.
func Dismiss(ctx context.Context, c *client.Client, subscription, reason string, positions []event.Position) (int, error) {
	if len(positions) == 0 {
		return c.DismissAll(ctx, subscription, reason)
	}
	return c.Dismiss(ctx, subscription, reason, positions...)
}
