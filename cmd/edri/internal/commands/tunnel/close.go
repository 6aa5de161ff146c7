package tunnel

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/event"
)

func closeCommand(a *app.App) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use:   "close ID",
		Short: "End a tunnel for both of its ends",
		Long: `End a tunnel. Its caller and its handler get the error "broken", and the tunnel is not
passed to another handler.`,
		Example: `  edri tunnel close 42 --reason 'the model is being replaced'`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			id, err := tunnelID(args[0])
			if err != nil {
				return err
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.CloseTunnel(ctx, id, reason); err != nil {
					return err
				}
				return a.WriteDone(struct {
					ID event.Position `json:"id,string"`
				}{id}, "tunnel %d is closed", id)
			})
		}),
	}
	cmd.Flags().StringVar(&reason, "reason", "", "text for the error that both ends get")
	return cmd
}
