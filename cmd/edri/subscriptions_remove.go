package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
)

func (a *app) subscriptionsRemoveCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "rm NAME",
		Short: "Delete a subscription",
		Long: `Delete a subscription, with its pending deliveries and its list of dead letters. The
dead-letter stream stays.`,
		Example: `  edri subscriptions rm orders`,
		Args:    cobra.ExactArgs(1),
		RunE: a.does(func(ctx context.Context, args []string) error {
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.DeleteSubscription(ctx, args[0]); err != nil {
					return err
				}
				return a.writeDeleted("subscription", args[0])
			})
		}),
	}
}
