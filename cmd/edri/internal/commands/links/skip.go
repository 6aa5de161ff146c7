package links

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/event"
)

func skipCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "skip NAME [POSITION]",
		Short: "Skip the event that stops a link",
		Long: `Skip the event that the destination refuses, so that later events are copied. The
destination records edri.link.skipped in its stream links/NAME. 'edri links show' shows
the position of the refused event. Pass that position as POSITION, so that you cannot skip
a different event by accident.

If you instead fix the reason why the event was refused, the link copies the event and
continues automatically.`,
		Example: `  edri links skip hub 1207`,
		Args:    cobra.RangeArgs(1, 2),
		RunE: a.Action(func(ctx context.Context, args []string) (err error) {
			var position event.Position
			if len(args) == 2 {
				if position, err = flagvalue.ParsePosition("position", args[1]); err != nil {
					return err
				}
			}
			return changeLink(ctx, a, "has skipped the event", func(ctx context.Context, c *client.Client) (client.Link, error) {
				return c.SkipLinkEvent(ctx, args[0], position)
			})
		}),
	}
}
