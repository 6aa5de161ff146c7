package subscriptions

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/nostart"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/explain"
)

func createCommand(a *app.App) *cobra.Command {
	var f subscriptionFlags
	var from string
	var ensure bool
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a subscription",
		Long: `Create a subscription (a consumer group). It delivers each matching event to one of its
consumers, which edri calls members. An event may be redelivered, but the handler's writes
to edri (its effects) are committed only once. Without a filter, all events match except
edri's own events and dead letters.

If stored events match a new subscription, you must say where it begins: --from first
delivers these events, and --from now skips them.

With --push, --start-workflow or --signal, the nodes handle the events themselves, with
your permissions. You do not need to run a consumer for such a subscription.

A node's configuration file can also define a worker's subscription. The keys in that file
are named after this command's flags, such as "ack-wait".`,
		Example: `  edri subscriptions create orders --from now --type-prefix order. --ordering-key subject
  edri subscriptions create audit --from first --filter '{"not":{"exact":{"source":"/test"}}}'
  edri subscriptions create bills --type order.placed --push https://billing.example.org/events --secret billing.key
  edri subscriptions create paid --type payment.received --signal paid --run-id /order/id`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			s, err := f.parse(args[0])
			if err != nil {
				return err
			}
			var start managers.Start
			if a.Flags.Changed("from") {
				if start, err = flagvalue.ParseStart("from", from); err != nil {
					return err
				}
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				create := c.CreateSubscription
				if ensure {
					create = c.EnsureSubscription
				}
				var before client.SubscriptionInfo
				if ensure && s.Target != nil {
					before, _ = c.Subscription(ctx, s.Name, client.Linearizable) // the result only decides about warnings
				}
				made, err := create(nostart.Ask(ctx), s, start)
				if nostart.IsRefusal(err) {
					return cli.Usagef("--from is required, because stored events may match; give --from first to deliver them, or --from now to skip them")
				}
				if err != nil {
					return err
				}
				a.Warn(warnings.DoubtfulSubscription, made.Warnings...)
				a.Warn(warnings.TargetChanged, makerWarnings(before.Target, made.Target)...)
				return writeChanged(a, made, fmt.Sprintf("subscription %s begins %s", explain.Printable(made.Name), explain.PlaceText(made.Cursor)))
			})
		}),
	}
	f.register(cmd)
	a.AddFailOnWarning(cmd)
	flagvalue.RegisterStart(cmd, &from, "from", "", "the first event to deliver (required if stored events match)")
	cmd.Flags().BoolVar(&ensure, "ensure", false, "if the subscription exists, update its settings and keep its position")
	return cmd
}
