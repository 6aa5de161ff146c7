package subscriptions

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
)

func waitCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "wait NAME [POSITION]",
		Short: "Wait until a subscription has handled a position",
		Long: `Wait until a subscription has handled all events up to POSITION, by default the current
end of the history. Use this before you read a projection that the subscription updates.
--timeout limits the wait.

The command does not wait for lost events, for dead letters, or for events that a dead
letter blocks. It lists these events, because the projection does not include them.`,
		Example: `  edri subscriptions wait orders 4711
  edri subscriptions wait orders --timeout 1m`,
		Args: cobra.RangeArgs(1, 2),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			positions, err := flagvalue.ParsePositions(args[1:])
			if err != nil {
				return err
			}
			return waitHandled(ctx, a, args[0], append(positions, 0)[0])
		}),
	}
}

func waitHandled(ctx context.Context, a *app.App, name string, to event.Position) error {
	late := false
	err := a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		h, err := c.WaitHandled(ctx, name, to)
		if err != nil {
			late = errors.Is(context.Cause(ctx), app.ErrTookTooLong) && client.LastTry(err) == nil
			return err
		}
		return writeHandled(a, name, h)
	})
	if late {
		return event.Errorf(event.CodeDeadlineExceeded,
			"subscription %q has not handled all events within --timeout; 'edri subscriptions show' lists the pending ones", name)
	}
	return err
}

func writeHandled(a *app.App, name string, h client.Handled) error {
	dead, held, lost := decimals(h.Dead), decimals(h.Held), decimals(h.Lost)
	if a.Output != output.Text {
		return a.WriteJSON(struct {
			Subscription string         `json:"subscription"`
			Position     event.Position `json:"position,string"`
			Dead         []string       `json:"dead"`
			Held         []string       `json:"held"`
			Lost         []string       `json:"lost,omitempty"`
		}{name, h.Position, dead, held, lost})
	}
	text := fmt.Sprintf("handled up to position %d", h.Position)
	if len(dead) > 0 {
		text += "; dead letters: " + strings.Join(dead, ", ")
	}
	if len(held) > 0 {
		text += "; held back: " + strings.Join(held, ", ")
	}
	if len(lost) > 0 {
		text += "; lost: " + strings.Join(lost, ", ")
	}
	_, err := fmt.Fprintln(a.Stdout, text)
	return output.WrapWrite(err)
}

// decimals writes positions as JSON has them.
func decimals(list []event.Position) []string {
	out := make([]string, len(list))
	for i, p := range list {
		out[i] = fmt.Sprint(p)
	}
	return out
}
