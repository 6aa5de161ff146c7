package main

import (
	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
)

func (a *app) subscriptionsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "subscriptions",
		Aliases: []string{"sub"},
		Short:   "Create, inspect and consume subscriptions (consumer groups)",
	}
	a.group(cmd)
	cmd.AddCommand(
		a.subscriptionsCreateCommand(), a.subscriptionsListCommand(), a.subscriptionsShowCommand(),
		a.subscriptionsUpdateCommand(), a.subscriptionsPauseCommand(), a.subscriptionsResumeCommand(),
		a.subscriptionsSeekCommand(), a.subscriptionsRemoveCommand(), a.subscriptionsDeadCommand(),
		a.subscriptionsRedriveCommand(), a.subscriptionsConsumeCommand(), a.subscriptionsWaitCommand(),
		a.subscriptionsDismissCommand(), a.subscriptionsRetryCommand(), a.subscriptionsSkipCommand(),
	)
	return cmd
}

// writeChanged writes a subscription after a change: a line for people, all of it for
// programs.
func (a *app) writeChanged(s client.SubscriptionInfo, text string) error {
	return a.writeDone(subscriptionJSON(s), "%s", text)
}
