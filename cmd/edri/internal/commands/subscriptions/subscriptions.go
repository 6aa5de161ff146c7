package subscriptions

import (
	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
)

// Command returns the command `edri subscriptions`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "subscriptions",
		Aliases: []string{"sub"},
		Short:   "Create, inspect and consume subscriptions (consumer groups)",
	}
	a.Group(cmd)
	cmd.AddCommand(
		createCommand(a), listCommand(a), showCommand(a),
		updateCommand(a), pauseCommand(a), resumeCommand(a),
		seekCommand(a), removeCommand(a), deadCommand(a),
		redriveCommand(a), consumeCommand(a), waitCommand(a),
		dismissCommand(a), retryCommand(a), skipCommand(a),
	)
	return cmd
}

// writeChanged writes a subscription after a change: a line for people, all of it for
// programs.
func writeChanged(a *app.App, s client.SubscriptionInfo, text string) error {
	return a.WriteDone(subscriptionJSON(s), "%s", text)
}
