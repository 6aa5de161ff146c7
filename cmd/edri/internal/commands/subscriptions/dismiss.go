package subscriptions

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

func dismissCommand(a *app.App) *cobra.Command {
	var chosen deadChoice
	var reason string
	cmd := &cobra.Command{
		Use:   "dismiss NAME [POSITION...] --reason TEXT",
		Short: "Delete dead letters without handling them",
		Long: `Permanently delete the dead letters at the given positions, or all with --all. edri
records the dismissal and your reason in the subscription's dead-letter stream. If the
subscription has --on-dead hold, it then delivers the events that these dead letters were
blocking.

The exit code is 3 if a position is not a dead letter. The dead letters at the other
positions are still dismissed.`,
		Example: `  edri subscriptions dismiss orders 17 --reason 'a test order'
  edri subscriptions dismiss orders --all --reason 'the shop is closed'`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			if err := chosen.parse(args[1:]); err != nil {
				return err
			}
			if reason == "" {
				return cli.Usagef("--reason is required")
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				count, err := chosen.change(ctx, c, args[0], func(positions []event.Position) (int, error) {
					return explain.Dismiss(ctx, c, args[0], reason, positions)
				})
				if err != nil {
					return err
				}
				return errors.Join(writeDismissed(a, count), notDead(args[0], chosen.positions, count))
			})
		}),
	}
	chosen.register(cmd.Flags())
	cmd.Flags().StringVar(&reason, "reason", "", "why the dead letters need no handling (required)")
	return cmd
}

// notDead is the error of a command that took only count of the positions, nil if it took all.
func notDead(subscription string, positions []event.Position, count int) error {
	named := len(slices.Compact(slices.Sorted(slices.Values(positions))))
	if count >= named {
		return nil
	}
	what := fmt.Sprintf("%d of the %d positions", named-count, named)
	if named == 1 {
		what = "position " + positions[0].String()
	}
	return event.Errorf(event.CodeNotFound, "subscription %q has no dead letter at %s: 'edri subscriptions dead' lists the dead letters, and 'edri subscriptions show' the pending events",
		subscription, what)
}

func writeDismissed(a *app.App, count int) error {
	return a.WriteDone(struct {
		Dismissed int `json:"dismissed"`
	}{count}, "dismissed %d", count)
}
