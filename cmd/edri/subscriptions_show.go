package main

import (
	"context"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func (a *app) subscriptionsShowCommand() *cobra.Command {
	var pending int
	cmd := &cobra.Command{
		Use:   "show NAME",
		Short: "Show a subscription's settings and progress",
		Long: `Show a subscription's settings, progress and oldest pending events. Each pending event
has its number of failures, its next retry and its last error. "matching" counts the
matching events after the cursor. For a large backlog it is a lower bound.`,
		Example: `  edri subscriptions show orders
  edri subscriptions show orders --pending 1000 --output json`,
		Args: cobra.ExactArgs(1),
		RunE: a.does(func(ctx context.Context, args []string) error {
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.SubscriptionBacklog(ctx, args[0], pending, client.Linearizable)
				if err != nil {
					return err
				}
				if a.output != outputText {
					return a.writeJSON(subscriptionJSON(s))
				}
				if err := a.writeSubscription(s); err != nil || s.Backlog == nil {
					return err
				}
				return a.writePending(s.Backlog.Pending)
			})
		}),
	}
	cmd.Flags().IntVar(&pending, "pending", 20, "maximum number of pending events to list, up to 1000")
	return cmd
}

// writePending lists pending events for people.
func (a *app) writePending(list []client.PendingEvent) error {
	if len(list) == 0 {
		return nil
	}
	table := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "\nPENDING\tFAILED\tNEXT ATTEMPT\tLAST REASON\n")
	for _, p := range list {
		next, reason := "now", "-"
		switch {
		case p.Held:
			next = fmt.Sprintf("held back by dead letter %d", p.Behind)
		case p.InFlight:
			next = "in flight"
		case p.Behind != 0:
			next = fmt.Sprintf("after %d of its key", p.Behind)
		case !p.Next.IsZero():
			next = formatTime(p.Next)
		}
		if p.Attempts > 0 {
			reason = preview([]byte(p.Last.Reason))
		}
		fmt.Fprintf(table, "%d\t%d\t%s\t%s\n", p.Position, p.Attempts, next, reason)
	}
	return wrapWrite(table.Flush())
}

func (a *app) writeSubscription(s client.SubscriptionInfo) error {
	table := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	row := func(name string, value any) {
		if value != "" {
			fmt.Fprintf(table, "%s\t%s\n", name, printable(fmt.Sprint(value)))
		}
	}
	row("name", s.Name)
	row("description", s.Description)
	row("state", state(s))
	row("note", s.Note)
	row("actor", s.Actor)
	row("filter", formatFilter(s.Filter))
	for _, warning := range s.Warnings {
		row("warning", warning)
	}
	if t := s.Target; t != nil {
		row("target", targetText(t))
		row("target error", s.TargetError)
		row("secret", t.Secret)
		if t.Binary {
			row("mode", "binary")
		}
		row("run id", t.RunID)
		row("maker", t.Maker)
	}
	for _, f := range s.Fields() {
		switch f.Name {
		case "description": // stands above
		case "max_hold_age":
			row("max hold", event.FormatDays(s.MaxHoldAge)+", "+event.FormatSize(s.MaxHoldBytes))
		case "max_hold_bytes": // stands beside the age
		case "dead_letter_stream":
			row("dead letters", s.DeadLetterStream)
		default:
			row(strings.ReplaceAll(f.Name, "_", " "), fieldText(f))
		}
	}
	row("generation", s.Generation)
	row("cursor", s.Cursor)
	row("behind", s.Behind)
	if b := s.Backlog; b != nil && b.More {
		row("matching", fmt.Sprintf("%d or more", b.Matching))
	} else if b != nil {
		row("matching", b.Matching)
	}
	row("pending", s.Pending)
	if s.OldestPosition > 0 {
		row("oldest pending", fmt.Sprintf("%d of %s", s.OldestPosition, formatTime(s.OldestStamp)))
	}
	row("in flight", s.InFlight)
	row("dead", s.Dead)
	row("members", s.Members)
	row("blocking key", s.BlockingKey)
	return wrapWrite(table.Flush())
}
