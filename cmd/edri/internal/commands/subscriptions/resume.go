package subscriptions

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server/explain"
)

func resumeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "resume NAME",
		Short:   "Resume a paused subscription",
		Example: `  edri subscriptions resume orders`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.ResumeSubscription(ctx, args[0])
				if err != nil {
					return err
				}
				return writeChanged(a, s, fmt.Sprintf("subscription %s goes on", explain.Printable(s.Name)))
			})
		}),
	}
}
