package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/explain"
)

func (a *app) subscriptionsRedriveCommand() *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:   "redrive NAME [POSITION...]",
		Short: "Deliver dead letters again",
		Long: `Deliver the dead letters at the given positions again, or all with --all. The attempt
count of each event restarts at zero. Redriven events are delivered without regard to
their ordering keys. But if the subscription has --on-dead hold, each redriven event is
delivered before the other events with its ordering key.

The exit code is 3 if a position is not a dead letter, or if a seek has moved the
subscription back to before that position. The dead letters at the other positions are
still redriven.`,
		Example: `  edri subscriptions redrive orders 17 23
  edri subscriptions redrive orders --all`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.does(func(ctx context.Context, args []string) error {
			positions, err := parsePositions(args[1:])
			if err != nil {
				return err
			}
			if all == (len(positions) > 0) {
				return usagef("name positions, or give --all")
			}
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				count, err := explain.EachThousand(positions, func() (int, error) { return c.Redrive(ctx, args[0], positions...) })
				if err != nil {
					return err
				}
				return errors.Join(a.writeRedriven(count), notDead(args[0], positions, count))
			})
		}),
	}
	cmd.Flags().BoolVar(&all, "all", false, "all dead letters")
	return cmd
}

func parsePositions(args []string) (positions []event.Position, err error) {
	for _, arg := range args {
		p, err := parsePosition("position", arg)
		if err != nil {
			return nil, err
		}
		positions = append(positions, p)
	}
	return positions, nil
}

func (a *app) writeRedriven(count int) error {
	return a.writeDone(struct {
		Redriven int `json:"redriven"`
	}{count}, "redriven %d", count)
}
