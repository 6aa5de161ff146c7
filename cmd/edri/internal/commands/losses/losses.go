package losses

import (
	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
)

// Command returns the command `edri losses`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "losses", Short: "List and dismiss the events that subscriptions and links have lost"}
	a.Group(cmd)
	cmd.AddCommand(showCommand(a), dismissCommand(a))
	return cmd
}

func checkKind(kind string) error {
	if kind != "subscription" && kind != "link" {
		return cli.Usagef("KIND %q: must be subscription or link", kind)
	}
	return nil
}

// completeKind completes the first argument.
func completeKind(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return []string{"subscription", "link"}, cobra.ShellCompDirectiveNoFileComp
}
