package schedule

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
)

func removeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "rm NAME",
		Short:   "Delete a schedule, without canceling requests that it has sent",
		Example: `  edri schedule rm report`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.DeleteSchedule(ctx, args[0]); err != nil {
					return err
				}
				return a.WriteDeleted("schedule", args[0])
			})
		}),
	}
}
