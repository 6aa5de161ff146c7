package events

import (
	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
)

// Command returns the command `edri events`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "events", Short: "Append, import, export, read and follow events"}
	a.Group(cmd)
	cmd.AddCommand(appendCommand(a), importCommand(a), exportCommand(a), queryCommand(a), countCommand(a), getCommand(a), storyCommand(a), tailCommand(a), delayedCommand(a))
	return cmd
}
