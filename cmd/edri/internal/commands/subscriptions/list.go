package subscriptions

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/server/explain"
)

func listCommand(a *app.App) *cobra.Command {
	var chosen subscriptionChoice
	var limit uint64
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List subscriptions by name",
		Long: `List subscriptions. Only the leader has the values for the columns IN FLIGHT and MEMBERS,
so these columns show 0 if the answer comes from a follower.

  STATE      active, paused, blocked by too many pending events, or down if the nodes
             cannot deliver to the target, such as a push URL
  CURSOR     every matching event up to here is done, pending or dead
  POSITIONS BEHIND
             number of events after CURSOR, whether or not they match the filter;
             edri subscriptions show counts the events that wait
  PENDING    unfinished events up to the cursor
  IN FLIGHT  events that consumers are handling now
  DEAD       dead letters
  MEMBERS    connected consumers
  NAME       with the target in parentheses, if the nodes handle the events themselves

A subscription's last error is shown in brackets after its name. If the subscription's
target, such as a push URL, has an error, that error is shown. Otherwise the command shows
the latest error of a pending event or of the last dead letter.
` + app.LastErrorsHelp,
		Example: `  edri subscriptions ls --prefix order
  edri subscriptions ls --failing
  edri subscriptions ls --error 'connection refused'`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error { return listSubscriptions(ctx, a, chosen, limit) }),
	}
	flagvalue.SelectVar(cmd.Flags(), &chosen.prefix, "prefix", "only names with this prefix")
	flagvalue.SelectVar(cmd.Flags(), &chosen.actor, "actor", "only objects configured by this principal, such as token/billing")
	cmd.Flags().BoolVar(&chosen.failing, "failing", false, "only subscriptions with a last error")
	flagvalue.SelectVar(cmd.Flags(), &chosen.error, "error", "only subscriptions whose last error contains this text")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	return cmd
}

// subscriptionChoice has the flags that narrow a list.
type subscriptionChoice struct {
	prefix, actor, error string
	failing              bool
}

func (c subscriptionChoice) keeps(s client.SubscriptionInfo) bool {
	last := explain.SubscriptionError(s)
	return (c.actor == "" || s.Actor == c.actor) && (!c.failing || last != "") && strings.Contains(last, c.error)
}

func listSubscriptions(ctx context.Context, a *app.App, chosen subscriptionChoice, limit uint64) error {
	errs := a.NewLastErrors(chosen.failing || chosen.error != "")
	defer errs.Tell(a)
	return app.WriteList(ctx, a, limit,
		func(ctx context.Context, c *client.Client) iter.Seq2[client.SubscriptionInfo, error] {
			return app.Only(c.Subscriptions(ctx, chosen.prefix, client.Linearizable), chosen.keeps)
		},
		fmt.Sprintf("%-7s  %10s  %16s  %8s  %9s  %8s  %7s  %s", "STATE", "CURSOR", "POSITIONS BEHIND", "PENDING", "IN FLIGHT", "DEAD", "MEMBERS", "NAME"),
		func(b []byte, s client.SubscriptionInfo) []byte {
			b = fmt.Appendf(b, "%-7s  %10d  %16d  %8d  %9d  %8d  %7d  %s",
				explain.SubscriptionState(s), s.Cursor, s.Behind, s.Pending, s.InFlight, s.Dead, s.Members, explain.Printable(s.Name))
			if s.Target != nil {
				b = fmt.Appendf(b, "  (%s)", explain.Printable(explain.TargetText(s.Target)))
			}
			return errs.Add(b, explain.Printable(s.Name), explain.SubscriptionError(s))
		},
		func(s client.SubscriptionInfo) any { return subscriptionJSON(s) },
	)
}
