package schedule

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

func triggerCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "trigger NAME",
		Short: "Fire a schedule now, even if it is paused",
		Long: `Fire a schedule now, even if it is paused. Print the position of the resulting event, or
the reason why the schedule did not fire. The exit code is 1 if the action fails. It is 0
if the overlap policy skips or delays the action.`,
		Example: `  edri schedule trigger report`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				f, err := c.Trigger(ctx, args[0])
				if err != nil {
					return err
				}
				if err := writeFired(a, f); err != nil {
					return err
				}
				if f.Failed() {
					return fmt.Errorf("not fired: %s", f.Reason)
				}
				return nil
			})
		}),
	}
}

// writeFired writes the outcome of a fire. For people it writes nothing of a failed one,
// which is an error.
func writeFired(a *app.App, f client.Fired) error {
	if a.Output != output.Text {
		return a.WriteJSON(struct {
			ID       string         `json:"id"`
			Position event.Position `json:"position,omitempty,string"`
			Reason   string         `json:"reason,omitempty"`
		}{f.ID, f.Position, f.Reason})
	}
	if f.Failed() {
		return nil
	}
	_, err := fmt.Fprintln(a.Stdout, explain.Fired(f))
	return output.WrapWrite(err)
}
