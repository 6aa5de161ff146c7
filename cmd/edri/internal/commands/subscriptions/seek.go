package subscriptions

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/server/explain"
)

func seekCommand(a *app.App) *cobra.Command {
	var to string
	cmd := &cobra.Command{
		Use:   "seek NAME --to WHERE",
		Short: "Move a subscription to another position in the history",
		Long: `Move a subscription to another position in the history. The subscription forgets its
unfinished deliveries, and consumers can no longer acknowledge the events that they are
handling. All matching events from that position on are delivered, even if they were
handled before.`,
		Example: `  edri subscriptions seek orders --to first
  edri subscriptions seek orders --to "2026-12-18 10:00"`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			start, err := flagvalue.ParseStart("to", to)
			if err != nil {
				return err
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.SeekSubscription(ctx, args[0], start)
				if err != nil {
					return err
				}
				a.Warn(warnings.DoubtfulSubscription, s.Warnings...)
				return writeChanged(a, s, fmt.Sprintf("subscription %s goes on %s", explain.Printable(s.Name), explain.PlaceText(s.Cursor)))
			})
		}),
	}
	flagvalue.RegisterStart(cmd, &to, "to", "", "the first event to deliver (required)")
	_ = cmd.MarkFlagRequired("to") // the flag is there
	return cmd
}
