package subscriptions

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

func redriveCommand(a *app.App) *cobra.Command {
	var chosen deadChoice
	cmd := &cobra.Command{
		Use:   "redrive NAME [POSITION...]",
		Short: "Deliver dead letters again",
		Long: `Deliver the dead letters at the given positions again, or all with --all. The attempt
count of each event restarts at zero. Redriven events are delivered without regard to
their ordering keys. But if the subscription has --on-dead hold, each redriven event is
delivered before the other events with its ordering key.

A dead letter is left out if its event is deleted, or if it is a request that accepts no
response any more. It stays listed until you dismiss it.

The exit code is 3 if a position is left out, is not a dead letter, or lies ahead of the
subscription after a seek. The dead letters at the other positions are still redriven.`,
		Example: `  edri subscriptions redrive orders 17 23
  edri subscriptions redrive orders --all`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			if err := chosen.parse(args[1:]); err != nil {
				return err
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				count, err := chosen.change(ctx, c, args[0], func(positions []event.Position) (int, error) {
					return explain.Redrive(ctx, c, args[0], positions)
				})
				if err != nil {
					return err
				}
				missing := notDead(args[0], chosen.positions, count)
				if missing != nil {
					missing = fmt.Errorf("%w; a redrive also leaves out deleted events and ended requests, so dismiss those", missing)
				}
				return errors.Join(writeRedriven(a, count), missing)
			})
		}),
	}
	chosen.register(cmd.Flags())
	return cmd
}

func writeRedriven(a *app.App, count int) error {
	return a.WriteDone(struct {
		Redriven int `json:"redriven"`
	}{count}, "redriven %d", count)
}
