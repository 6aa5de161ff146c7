package main

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func (a *app) subscriptionsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "subscriptions",
		Aliases: []string{"sub"},
		Short:   "Create, inspect and consume subscriptions",
	}
	a.group(cmd)
	cmd.AddCommand(
		a.subscriptionsCreateCommand(), a.subscriptionsListCommand(), a.subscriptionsShowCommand(),
		a.subscriptionsUpdateCommand(), a.subscriptionsPauseCommand(), a.subscriptionsResumeCommand(),
		a.subscriptionsSeekCommand(), a.subscriptionsRemoveCommand(), a.subscriptionsDeadCommand(),
		a.subscriptionsRedriveCommand(), a.subscriptionsConsumeCommand(), a.subscriptionsWaitCommand(),
		a.subscriptionsDismissCommand(),
	)
	return cmd
}

// writeChanged writes a subscription after a change: a line for people, all of it for
// programs.
func (a *app) writeChanged(s client.SubscriptionInfo, text string) error {
	return a.writeDone(subscriptionJSON(s), "%s", text)
}

// placeText says which events are delivered after a cursor was set.
func placeText(cursor event.Position) string {
	if cursor == 0 {
		return "with the first event"
	}
	return fmt.Sprintf("after position %d", cursor)
}

// state is how a subscription is in one word.
func state(s client.SubscriptionInfo) string {
	switch {
	case s.Paused:
		return "paused"
	case s.TargetError != "":
		return "down"
	case s.Blocked:
		return "blocked"
	}
	return "active"
}

func formatFilter(f event.Filter) string {
	b, err := json.Marshal(f)
	if text := string(b); err == nil && text != "{}" {
		return text
	}
	return "every event"
}
