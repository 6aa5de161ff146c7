package subscriptions

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server/explain"
)

func pauseCommand(a *app.App) *cobra.Command {
	var note string
	cmd := &cobra.Command{
		Use:   "pause NAME",
		Short: "Pause a subscription",
		Long: `Stop delivering events until the subscription is resumed. Deliveries in flight can still
be acknowledged.`,
		Example: `  edri subscriptions pause orders --note "the warehouse is moved"`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.PauseSubscription(ctx, args[0], note)
				if err != nil {
					return err
				}
				return writeChanged(a, s, fmt.Sprintf("subscription %s is paused", explain.Printable(s.Name)))
			})
		}),
	}
	cmd.Flags().StringVar(&note, "note", "", "reason to record with the change")
	return cmd
}
