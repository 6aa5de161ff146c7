package workflow

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
)

func dismissForgottenCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "dismiss-forgotten WORKFLOW COUNT",
		Short: "Dismiss the failures that retention has deleted",
		Long: `Dismiss the warning that retention has deleted unresolved runs. Give the count that
'edri workflow failures' prints. If retention has deleted more runs since you read the
count, the warning remains for the additional runs.`,
		Example: `  edri workflow dismiss-forgotten fulfil 5`,
		Args:    cobra.ExactArgs(2),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			runs, err := strconv.ParseUint(args[1], 10, 64)
			if err != nil || runs == 0 {
				return cli.Usagef("COUNT %q: give the count that 'edri workflow failures' prints, in digits only", args[1])
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				return c.DismissForgottenFailures(ctx, args[0], runs)
			})
		}),
	}
}
