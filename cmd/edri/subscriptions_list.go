package main

import (
	"context"
	"fmt"
	"iter"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
)

func (a *app) subscriptionsListCommand() *cobra.Command {
	var prefix, actor string
	var limit uint64
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List subscriptions by name",
		Long: `List subscriptions. Each row has the cursor, the lag in positions, and the numbers of
pending events, deliveries in flight, dead letters and members. Numbers that only the
leader knows are 0 if the answer comes from a follower.`,
		Example: `  edri subscriptions ls --prefix order`,
		Args:    cobra.NoArgs,
		RunE:    a.does(func(ctx context.Context, _ []string) error { return a.listSubscriptions(ctx, prefix, actor, limit) }),
	}
	selectVar(cmd.Flags(), &prefix, "prefix", "only names with this prefix")
	selectVar(cmd.Flags(), &actor, "actor", "only those configured by this principal, such as token/billing")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	return cmd
}

func (a *app) listSubscriptions(ctx context.Context, prefix, actor string, limit uint64) error {
	return writeList(ctx, a, limit,
		func(ctx context.Context, c *client.Client) iter.Seq2[client.SubscriptionInfo, error] {
			return only(c.Subscriptions(ctx, prefix, client.Linearizable), func(s client.SubscriptionInfo) bool { return actor == "" || s.Actor == actor })
		},
		fmt.Sprintf("%-7s  %10s  %10s  %8s  %9s  %8s  %7s  %s", "STATE", "CURSOR", "BEHIND", "PENDING", "IN FLIGHT", "DEAD", "MEMBERS", "NAME"),
		func(b []byte, s client.SubscriptionInfo) []byte {
			return fmt.Appendf(b, "%-7s  %10d  %10d  %8d  %9d  %8d  %7d  %s",
				state(s), s.Cursor, s.Behind, s.Pending, s.InFlight, s.Dead, s.Members, printable(s.Name))
		},
		func(s client.SubscriptionInfo) any { return subscriptionJSON(s) },
	)
}
