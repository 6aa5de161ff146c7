package request

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
)

func callCommand(a *app.App) *cobra.Command {
	var f requestFlags
	var gather int
	cmd := &cobra.Command{
		Use:   "call --type TYPE",
		Short: "Send a request and print the data of its response",
		Long: `Send a request and print the data of its response. JSON output has the whole event.

If no subscription matches the request, the command fails at once with no_responder. It
also fails if the handler responds with an error (RFC 9457 problem details), or if the
request becomes a dead letter.

With --gather N, wait until N responses have arrived or --within has passed. Then print
the responses.`,
		Example: `  edri request call --type price.asked --data '{"article":7}' --within 5s
  edri request call --type order.place --data '{"article":7}' --key order-1`,
		Args: cobra.NoArgs,
	}
	f.register(cmd)
	cmd.Flags().IntVar(&gather, "gather", 0, "number of responses to wait for; each is printed on its own line")
	cmd.MarkFlagsMutuallyExclusive("key", "gather")
	cmd.RunE = a.Action(func(ctx context.Context, _ []string) error {
		e, o, err := f.parse(a, cmd)
		if err != nil {
			return err
		}
		if gather < 0 {
			return cli.Usagef("--gather %d: must be at least 1", gather)
		}
		return openRequest(a, o.Timeout, func(c *client.Client) error {
			if gather > 0 {
				responses, err := c.Gather(ctx, f.Stream, e, gather, o.Timeout)
				if err != nil {
					return unknownRequest(err, e)
				}
				return gathered(a, responses)
			}
			response, err := c.Call(ctx, f.Stream, e, o)
			if err != nil {
				return unknownRequest(err, e)
			}
			return writeResponse(a, &response)
		})
	})
	return cmd
}
