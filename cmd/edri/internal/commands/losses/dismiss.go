package losses

import (
	"context"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

func dismissCommand(a *app.App) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:   "dismiss KIND NAME [NUMBER...]",
		Short: "Accept losses, and end their alarm",
		Long: `Delete the losses with the given numbers from the list, or all losses of the subscription
or link with --all. KIND is subscription or link. Afterwards, 'edri subscriptions wait' no
longer lists the lost events.

The exit code is 3 if a number is not in the list. A loss gets a new number when it grows,
so you cannot dismiss lost events by number that you have not seen.`,
		Example: `  edri losses dismiss subscription billing 4711
  edri losses dismiss link hub --all`,
		Args:              cobra.MinimumNArgs(2),
		ValidArgsFunction: completeKind,
		RunE: a.Action(func(ctx context.Context, args []string) error {
			if err := checkKind(args[0]); err != nil {
				return err
			}
			numbers, err := parseNumbers(args[2:])
			if err != nil {
				return err
			}
			if all == (len(numbers) > 0) {
				return cli.Usagef("name the numbers of losses, or give --all")
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				return dismiss(ctx, a, c, args[0], args[1], numbers)
			})
		}),
	}
	cmd.Flags().BoolVar(&all, "all", false, "all losses of the subscription or link")
	return cmd
}

// parseNumbers returns each number once.
func parseNumbers(args []string) (numbers []uint64, _ error) {
	for _, arg := range args {
		n, err := strconv.ParseUint(arg, 10, 64)
		if err != nil {
			return nil, cli.Usagef("NUMBER %q: is not a number from 'edri losses show'", arg)
		}
		numbers = append(numbers, n)
	}
	slices.Sort(numbers)
	return slices.Compact(numbers), nil
}

// dismiss dismisses the losses with the numbers, or all losses if there are no numbers.
func dismiss(ctx context.Context, a *app.App, c *client.Client, kind, name string, numbers []uint64) (err error) {
	var done struct {
		Dismissed int `json:"dismissed"`
	}
	if len(numbers) == 0 {
		done.Dismissed, err = c.DismissAllLosses(ctx, kind, name)
	} else {
		done.Dismissed, err = c.DismissLosses(ctx, kind, name, numbers...)
	}
	if err != nil {
		return err
	}
	if err := a.WriteDone(done, "dismissed %d", done.Dismissed); err != nil {
		return err
	}
	if missing := len(numbers) - done.Dismissed; missing > 0 {
		return event.Errorf(event.CodeNotFound, "%s %q has no loss with %d of the numbers: 'edri losses show' has the current numbers", kind, name, missing)
	}
	return nil
}
