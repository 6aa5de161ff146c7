package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/ui/explain"
)

func (a *app) subscriptionsSeekCommand() *cobra.Command {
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
		RunE: a.does(func(ctx context.Context, args []string) error {
			start, err := parseStart("to", to)
			if err != nil {
				return err
			}
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.SeekSubscription(ctx, args[0], start)
				if err != nil {
					return err
				}
				a.warn(s.Warnings)
				return a.writeChanged(s, fmt.Sprintf("subscription %s goes on %s", printable(s.Name), explain.PlaceText(s.Cursor)))
			})
		}),
	}
	registerStart(cmd, &to, "to", "", "the first event to deliver (required)")
	_ = cmd.MarkFlagRequired("to") // the flag is there
	return cmd
}
