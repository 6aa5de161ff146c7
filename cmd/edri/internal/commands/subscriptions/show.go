package subscriptions

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
)

func showCommand(a *app.App) *cobra.Command {
	var pending int
	cmd := &cobra.Command{
		Use:   "show NAME",
		Short: "Show a subscription's settings and progress",
		Long: `Show a subscription's settings, progress and oldest pending events. Each pending event has
its number of failures, its next retry and its last error. The value "matching" counts the
events that match the filter, but that the subscription has not reached yet. For a large
backlog, this count is a lower bound. The whole backlog consists of these events and the
pending events.`,
		Example: `  edri subscriptions show orders
  edri subscriptions show orders --pending 1000 --output json`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.SubscriptionBacklog(ctx, args[0], pending, client.Linearizable)
				if err != nil {
					return err
				}
				if a.Output != output.Text {
					return a.WriteJSON(subscriptionJSON(s))
				}
				if s.Members == 0 {
					defer a.WarnOfMissingPermissions(ctx, c, "subscription", s.Name)
				}
				if err := writeSubscription(a, s); err != nil || s.Backlog == nil {
					return err
				}
				return writePending(a, s.Backlog.Pending)
			})
		}),
	}
	cmd.Flags().IntVar(&pending, "pending", 20, "maximum number of pending events to list, up to 1000")
	return cmd
}

// writePending lists pending events for people.
func writePending(a *app.App, list []client.PendingEvent) error {
	if len(list) == 0 {
		return nil
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprint(table, "\nPENDING\tFAILED\tNEXT ATTEMPT\tLAST REASON\n")
	for _, p := range list {
		next, reason := cmp.Or(explain.PendingState(p), explain.Time(p.Next)), "-"
		if p.Attempts > 0 {
			reason = explain.Preview([]byte(p.Last.Reason))
		}
		fmt.Fprintf(table, "%d\t%d\t%s\t%s\n", p.Position, p.Attempts, next, reason)
	}
	return output.WrapWrite(table.Flush())
}

func writeSubscription(a *app.App, s client.SubscriptionInfo) error {
	table := output.NewTable(a.Stdout)
	row := output.RowWriter(table)
	row("name", s.Name)
	row("description", s.Description)
	row("state", explain.SubscriptionState(s))
	row("note", s.Note)
	row("actor", s.Actor)
	row("paused by", s.PausedBy)
	for _, f := range explain.SubscriptionSettings(s) {
		row(f.Name, f.Value)
	}
	row("generation", s.Generation)
	row("cursor", s.Cursor)
	row("behind", fmt.Sprintf("%d (positions, matching or not)", s.Behind))
	if b := s.Backlog; b != nil && b.More {
		row("matching", fmt.Sprintf("%d or more", b.Matching))
	} else if b != nil {
		row("matching", b.Matching)
	}
	row("pending", s.Pending)
	if s.OldestPosition > 0 {
		row("oldest pending", fmt.Sprintf("%d of %s", s.OldestPosition, explain.Time(s.OldestStamp)))
	}
	row("in flight", s.InFlight)
	row("dead", s.Dead)
	row("members", s.Members)
	row("blocking key", s.BlockingKey)
	return output.WrapWrite(table.Flush())
}
