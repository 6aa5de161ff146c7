package subscriptions

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

func removeCommand(a *app.App) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "rm NAME",
		Short: "Delete a subscription",
		Long: `Delete a subscription (including a push subscription), with its pending deliveries and its
list of dead letters. The command prints the size of the discarded backlog. The events in
the dead-letter stream are not deleted.`,
		Example: `  edri subscriptions rm orders --dry-run
  edri subscriptions rm orders`,
		Args: cobra.ExactArgs(1),
	}
	app.DryRunVar(cmd, &dryRun)
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		return a.Deleting(ctx, dryRun, subscriptionBacklog(args[0]), func() error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.DeleteSubscription(ctx, args[0]); err != nil {
					return err
				}
				return a.WriteDeleted("subscription", args[0])
			})
		})
	})
	return cmd
}

func subscriptionBacklog(name string) app.LookAhead {
	return func(ctx context.Context, c *client.Client) (found app.Consequences, _ error) {
		s, err := c.SubscriptionBacklog(ctx, name, 0, client.Linearizable)
		if err != nil {
			return found, err
		}
		events, more := uint64(s.Pending), s.Behind > 0
		if s.Backlog != nil {
			events += uint64(s.Backlog.Matching)
			more = s.Backlog.More
		}
		found.Summary = "subscription " + name + " would be deleted"
		found.Value = map[string]any{"name": name, "backlog": events, "more": more, "dead": s.Dead, "members": s.Members}
		if events > 0 || more || s.Dead > 0 {
			found.Lines = append(found.Lines, fmt.Sprintf("the backlog of subscription %s goes with it: %s that it has not handled, and %s",
				name, explain.EventCount(events, more), plural.Count(s.Dead, "dead letter")))
		}
		if s.Members > 0 && s.Target.IsZero() {
			found.Lines = append(found.Lines, fmt.Sprintf(
				"subscription %s has %s; a program that creates it again may handle the whole history again, with new effect ids",
				name, plural.Count(s.Members, "member")))
		}
		return found, nil
	}
}
