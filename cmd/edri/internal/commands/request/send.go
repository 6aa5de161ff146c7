package request

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
)

func sendCommand(a *app.App) *cobra.Command {
	var f requestFlags
	cmd := &cobra.Command{
		Use:   "send --type TYPE",
		Short: "Send a request and print its id, without waiting for the response",
		Long: `Send a request and print its id. The request waits in the cluster for a subscription to
receive it. To get the response, pass the id to 'edri request attach'. You can get the
response from any node, until one hour after the request's deadline.`,
		Example: `  edri request send --type price.asked --data '{"article":7}' --within 1h`,
		Args:    cobra.NoArgs,
	}
	f.register(cmd)
	cmd.RunE = a.Action(func(ctx context.Context, _ []string) error {
		e, o, err := f.parse(a, cmd)
		if err != nil {
			return err
		}
		return openRequest(a, o.Timeout, func(c *client.Client) error {
			id, err := c.SendID(ctx, f.Stream, e, o)
			if err != nil {
				return unknownRequest(err, e)
			}
			return a.WriteDone(struct {
				Request string `json:"request"`
				ID      string `json:"id"`
				Source  string `json:"source"`
			}{id.String(), e.ID, e.Source}, "%v", id)
		})
	})
	return cmd
}
