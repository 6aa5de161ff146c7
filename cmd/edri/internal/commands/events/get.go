package events

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
)

func getCommand(a *app.App) *cobra.Command {
	var consistency string
	var minPosition uint64
	cmd := &cobra.Command{
		Use:     "get POSITION",
		Aliases: []string{"show", "describe"},
		Short:   "Show one event with all its attributes and data",
		Example: `  edri events get 42`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			position, err := flagvalue.ParsePosition("position", args[0])
			if err != nil {
				return err
			}
			fresh, err := flagvalue.ParseEventConsistency(consistency)
			if err != nil {
				return err
			}
			return get(ctx, a, position, client.ReadOptions{Consistency: fresh, MinPosition: event.Position(minPosition)})
		}),
	}
	cmd.Flags().StringVar(&consistency, "consistency", "auto", flagvalue.EventConsistencyUsage)
	cmd.Flags().Uint64Var(&minPosition, "min-position", 0, "wait until the node has caught up to this event position")
	return cmd
}

func get(ctx context.Context, a *app.App, position event.Position, o client.ReadOptions) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, answered := a.WaitFirst(ctx, o.Consistency, o.MinPosition)
	e, err := c.Get(ctx, position, o)
	answered()
	if err != nil {
		return app.TooLong(ctx, err)
	}
	if a.Output == output.Text {
		return output.WriteEvent(a.Stdout, &e)
	}
	_, err = a.Stdout.Write(append(e.AppendJSON(nil), '\n'))
	return output.WrapWrite(err)
}
