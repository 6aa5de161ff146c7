package subscriptions

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/server/explain"
)

func updateCommand(a *app.App) *cobra.Command {
	var f subscriptionFlags
	var force bool
	var remove []string
	cmd := &cobra.Command{
		Use:   "update NAME",
		Short: "Change a subscription's filter or settings",
		Long: `Change the given settings and keep the others. --type and --type-prefix replace the
selected types, --source and --subject their own conditions, and --filter the whole filter.
A change applies to the events that the subscription has not reached yet. You can change the
ordering key only while no event is pending. To lower the version number of the
subscription's definition, give --force. Workers that declare the older version can then
connect again.

Waiting events that the new filter excludes are not delivered, and an alarm in
'edri cluster status' shows their number. To clear the alarm, run this command again, with
or without flags.

If you change the target with a flag such as --push, the nodes use your permissions to
handle the subscription's events from then on. An empty --push, --start-workflow or
--signal removes that setting, as in --push ''.

An empty --stream, --stream-prefix or --where is refused, because the subscription would
then get more events. To remove such a condition, name it in --remove, as in --remove where.`,
		Example: `  edri subscriptions update orders --ack-wait 2m --max-deliver 20`,
		Args:    cobra.ExactArgs(1),
	}
	f.register(cmd)
	a.AddFailOnWarning(cmd)
	cmd.Flags().BoolVar(&force, "force", false, "allow a lower --version")
	cmd.Flags().StringSliceVar(&remove, "remove", nil, "remove these `conditions`, separated by commas: stream, stream-prefix or where")
	change := func(s *event.Subscription) error {
		if err := removeConditions(s, remove); err != nil {
			return err
		}
		return f.merge(cmd.Flags(), s)
	}
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if err := change(&event.Subscription{}); err != nil {
			return err // before anyone is asked
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			there, err := c.Subscription(ctx, args[0], client.Linearizable)
			if err != nil {
				return err
			}
			before := there.Target
			if err := change(&there.Subscription); err != nil {
				return err
			}
			s, err := c.UpdateSubscription(ctx, there.Subscription, force || removes(cmd.Flags()))
			if err != nil {
				return err
			}
			a.Warn(warnings.DoubtfulSubscription, s.Warnings...)
			a.Warn(warnings.TargetChanged, makerWarnings(before, s.Target)...)
			return writeChanged(a, s, fmt.Sprintf("subscription %s is changed", explain.Printable(s.Name)))
		})
	})
	return cmd
}

// removes reports whether the flags may remove a condition, a secret or the ordering key on purpose. The node asks for
// force then, which also allows a lower version.
func removes(flags *pflag.FlagSet) bool {
	return !flags.Changed("version") && slices.ContainsFunc([]string{"remove", "filter", "secret", "headers", "ordering-key"}, flags.Changed)
}

// removeConditions removes the conditions that --remove names.
func removeConditions(s *event.Subscription, names []string) error {
	for _, name := range names {
		switch name {
		case "stream":
			s.Stream = ""
		case "stream-prefix":
			s.StreamPrefix = ""
		case "where":
			s.Where = ""
		default:
			return cli.Usagef("--remove %q: must be stream, stream-prefix or where", name)
		}
	}
	return nil
}
