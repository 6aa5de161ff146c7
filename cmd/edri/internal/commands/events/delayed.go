package events

import (
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

func delayedCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "delayed", Short: "List and cancel events that wait to be appended"}
	a.Group(cmd)
	cmd.AddCommand(delayedListCommand(a), delayedCancelCommand(a))
	return cmd
}

func delayedFlags(cmd *cobra.Command) *client.DelayedQuery {
	q := &client.DelayedQuery{Consistency: client.Linearizable}
	flagvalue.SelectVar(cmd.Flags(), &q.Stream, "stream", "only events for this stream")
	flagvalue.SelectVar(cmd.Flags(), &q.StreamPrefix, "stream-prefix", "only events for streams with this prefix")
	return q
}

// shownDelayed is the JSON form of a delayed event.
type shownDelayed struct {
	DeliverAt time.Time    `json:"deliver_at"`
	Stream    string       `json:"stream"`
	Event     *event.Event `json:"event"`
}

func delayedListCommand(a *app.App) *cobra.Command {
	var limit uint64
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List delayed events",
		Long: `List the events that wait to be appended, in no particular order. The JSON output also
includes each event's data.`,
		Example: `  edri events delayed ls --stream-prefix tenant-7/`,
		Args:    cobra.NoArgs,
	}
	q := delayedFlags(cmd)
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	const columns = "%-24s  %-20s  %-20s  %-12s  %s"
	cmd.RunE = a.Action(func(ctx context.Context, _ []string) error {
		return app.WriteList(ctx, a, limit,
			func(ctx context.Context, c *client.Client) iter.Seq2[client.DelayedEvent, error] {
				return c.DelayedEvents(ctx, *q)
			},
			fmt.Sprintf(columns, "DUE", "STREAM", "TYPE", "SOURCE", "ID"),
			func(b []byte, d client.DelayedEvent) []byte {
				return fmt.Appendf(b, columns, explain.Time(d.At), explain.Printable(d.Stream), explain.Printable(d.Event.Type), explain.Printable(d.Event.Source), explain.Printable(d.Event.ID))
			},
			func(d client.DelayedEvent) any { return shownDelayed{d.At.UTC(), d.Stream, &d.Event} },
		)
	})
	return cmd
}

func delayedCancelCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel SOURCE ID | --stream STREAM | --stream-prefix PREFIX",
		Short: "Cancel delayed events",
		Long: `Cancel one delayed event, or all that 'edri events delayed ls' lists with the same flags.
Canceled events are never appended. 'edri retention erase' then removes them from the
disks.`,
		Example: `  edri events delayed cancel /shop reminder-17
  edri events delayed cancel --stream-prefix tenant-7/`,
		Args: cobra.MaximumNArgs(2),
	}
	q := delayedFlags(cmd)
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		switch many := q.Stream+q.StreamPrefix != ""; {
		case many && len(args) == 0:
			return cancelDelayed(ctx, a, *q)
		case many || len(args) != 2:
			return cli.Usagef("give either SOURCE and ID, or --stream or --stream-prefix")
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			canceled, err := c.TryCancelLater(ctx, args[0], args[1])
			if err != nil {
				return err
			}
			if !canceled {
				a.WarnOperator(fmt.Sprintf("no delayed event with the source %q and the id %q waits; it may have been appended already", args[0], args[1]))
				return writeCanceledDelayed(a, 0)
			}
			return writeCanceledDelayed(a, 1)
		})
	})
	return cmd
}

func writeCanceledDelayed(a *app.App, n int) error {
	return a.WriteDone(map[string]int{"canceled": n}, "%s canceled", plural.Count(n, "delayed event"))
}
