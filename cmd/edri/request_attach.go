package main

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func (a *app) requestAttachCommand() *cobra.Command {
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
		RunE: a.does(func(ctx context.Context, args []string) error {
			id, err := client.ParseRequestID(args[0])
			if err != nil {
				return usagef("%s", event.AsError(err).Message)
			}
			if now {
				return a.showRequest(ctx, id)
			}
			return a.openRequest(a.timeout, func(c *client.Client) error {
				response, err := c.AttachID(ctx, id)
				if err != nil {
					return err
				}
				return a.writeResponse(&response)
			})
		}),
	}
	cmd.Flags().BoolVar(&now, "now", false, "print the request's state without waiting")
	return cmd
}

func (a *app) showRequest(ctx context.Context, id client.RequestID) error {
	return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
		o, err := c.RequestOutcomeID(ctx, id)
		if err != nil {
			return err
		}
		if a.output == outputText {
			_, err := fmt.Fprintf(a.stdout, "%s, %s, until %s\n", o.State, event.FormatCount(len(o.Responses), "response"), formatTime(o.Deadline))
			return wrapWrite(err)
		}
		responses := []json.RawMessage{}
		for i := range o.Responses {
			responses = append(responses, o.Responses[i].AppendJSON(nil))
		}
		return a.writeJSON(struct {
			Request   string            `json:"request"`
			State     string            `json:"state"`
			Deadline  time.Time         `json:"deadline"`
			Responses []json.RawMessage `json:"responses"`
		}{id.String(), o.State.String(), o.Deadline, responses})
	})
}
