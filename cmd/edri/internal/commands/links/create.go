package links

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/linkfields"
)

func createCommand(a *app.App) *cobra.Command {
	var config client.LinkConfig
	var from string
	var ensure bool
	cmd := &cobra.Command{
		Use:   "create NAME --to ADDRESSES",
		Short: "Create a link to another cluster",
		Long: `Create a link, which replicates events between two clusters. The cluster on which you run
the command connects to the other cluster, and events can travel in both directions. The
selected events are copied in order and once each, even after an outage. There can be only
one link between the same two clusters.

Flags such as --share select events by patterns. A pattern is an event type, or a prefix
followed by *. Separate patterns by commas, and quote them.

A SECRET is the name of a file in each node's secrets directory, not a path on this machine.

The command waits a few seconds for the link to connect. If the other cluster is
unreachable, the command warns and succeeds, and the link keeps trying.`,
		Example: `  edri links create hub --to hub.example.org --token hub.token --share 'order.*,stock.*'
  edri links create hq --to 10.0.0.1,10.0.0.2,10.0.0.3 --ca hq.crt --token hq.token \
      --send 'sale.*' --receive price.changed --ask stock.reserve`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			if len(config.To) == 0 {
				return cli.Usagef("--to is required: the address of the other cluster")
			}
			start, err := flagvalue.ParseStart("from", from)
			if err != nil {
				return err
			}
			if ensure {
				return changeLink(ctx, a, "is defined", func(ctx context.Context, c *client.Client) (client.Link, error) {
					return c.EnsureLink(ctx, args[0], config, start)
				})
			}
			return changeLink(ctx, a, "is created", func(ctx context.Context, c *client.Client) (client.Link, error) {
				return c.CreateLink(ctx, args[0], config, start)
			})
		}),
	}
	linkFlags(cmd.Flags(), &config)
	flagvalue.RegisterStart(cmd, &from, "from", "now", "the first event to copy")
	cmd.Flags().BoolVar(&ensure, "ensure", false, "if the link exists, replace its settings and keep its replication progress")
	return cmd
}

func updateCommand(a *app.App) *cobra.Command {
	var given client.LinkConfig
	cmd := &cobra.Command{
		Use:   "update NAME",
		Short: "Change a link's settings",
		Long: `Change the given settings and keep the others. A flag that takes a list, such as --send,
replaces the whole old list, and an empty value unsets a setting. If you add an event
type, the link does not go back to copy the older events that it has already passed over.
If you remove a type, the link skips the events of that type that it has not copied yet.
Run this command on the cluster on which you created the link.`,
		Example: `  edri links update hub --share 'order.*,stock.*,price.*'
  edri links update hq --rate 64KiB --receive ''`,
		Args: cobra.ExactArgs(1),
	}
	linkFlags(cmd.Flags(), &given)
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if err := flagvalue.NeedsChange(cmd); err != nil {
			return err
		}
		return changeLink(ctx, a, "is changed", func(ctx context.Context, c *client.Client) (client.Link, error) {
			l, err := c.Link(ctx, args[0])
			if err != nil {
				return l, err
			}
			for _, f := range linkfields.Of(&l.Config) {
				if flag := cmd.Flags().Lookup(f.Name); flag.Changed {
					_ = f.Set(flag.Value.String()) // the flag has read this text
				}
			}
			return c.UpdateLink(ctx, args[0], l.Config)
		})
	})
	return cmd
}

// linkFlags adds a flag for each setting of a link.
func linkFlags(flags *pflag.FlagSet, config *client.LinkConfig) {
	flags.SortFlags = false
	for _, f := range linkfields.Of(config) {
		flags.Var(&linkFlag{f}, f.Name, f.Help)
	}
}

// linkFlag is a setting of a link. A list may be repeated.
type linkFlag struct{ field linkfields.Field }

var _ pflag.Value = (*linkFlag)(nil)

// String implements pflag.Value.
func (f *linkFlag) String() string { return f.field.Text() }

// Set implements pflag.Value.
func (f *linkFlag) Set(text string) error {
	if f.field.List != nil {
		text = f.field.Text() + "," + text
	}
	return f.field.Set(text)
}

// Type implements pflag.Value.
func (f *linkFlag) Type() string { return f.field.Value }
