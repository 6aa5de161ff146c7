package request

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

func attachCommand(a *app.App) *cobra.Command {
	var now bool
	cmd := &cobra.Command{
		Use:   "attach REQUEST",
		Short: "Wait for the response to an earlier request",
		Long: `Wait for the response to an earlier request from any client, and print its data. The
cluster keeps a request until one hour after its deadline. With --now, print the
request's state without waiting.

REQUEST is the id that 'edri request send' has printed: a position, or POSITION@EPOCH if
the request was made after a restore. If the cluster was restored from a backup that lacks
the request, the command fails with the error "epoch_changed".`,
		Example: `  edri request attach 4711
  edri request attach 4711 --now --output json`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			id, err := client.ParseRequestID(args[0])
			if err != nil {
				return cli.Usagef("%s", event.AsError(err).Message)
			}
			if now {
				return showRequest(ctx, a, id)
			}
			return openRequest(a, a.Timeout, func(c *client.Client) error {
				response, err := c.AttachID(ctx, id)
				if err != nil {
					return err
				}
				return writeResponse(a, &response)
			})
		}),
	}
	cmd.Flags().BoolVar(&now, "now", false, "print the request's state without waiting")
	return cmd
}

func showRequest(ctx context.Context, a *app.App, id client.RequestID) error {
	return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		o, err := c.RequestOutcomeID(ctx, id)
		if err != nil {
			return err
		}
		if a.Output == output.Text {
			_, err := fmt.Fprintf(a.Stdout, "%s, %s, until %s\n", o.State, plural.Count(len(o.Responses), "response"), explain.Time(o.Deadline))
			return output.WrapWrite(err)
		}
		responses := []json.RawMessage{}
		for i := range o.Responses {
			responses = append(responses, o.Responses[i].AppendJSON(nil))
		}
		return a.WriteJSON(struct {
			Request   string            `json:"request"`
			State     string            `json:"state"`
			Deadline  time.Time         `json:"deadline"`
			Responses []json.RawMessage `json:"responses"`
		}{id.String(), o.State.String(), o.Deadline, responses})
	})
}
