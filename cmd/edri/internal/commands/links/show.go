package links

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

func listCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "ls",
		Short: "List links by name",
		Long: `List this cluster's outgoing links to other clusters, and the incoming links from other
clusters.

  STATE     connecting, connected, down (it keeps trying), stopped (an operator must act)
            or paused
  SENT      position up to which the other side has the chosen events / last position here
  RECEIVED  the same for the journal of the other side
  POSITIONS BEHIND
            from the oldest waiting event to the end, in both directions
  LAG       age of the oldest waiting event
  EVENTS/S  recent rate, in both directions
  PROBLEM   since when and why the link is not connected, or why it is stalled`,
		Example: `  edri links ls`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				links, _, err := c.Links(ctx)
				if err != nil {
					return err
				}
				return writeLinks(a, links)
			})
		}),
	}
}

func writeLinks(a *app.App, links []client.Link) error {
	if a.Output != output.Text {
		list := make([]linkJSON, len(links))
		for i, l := range links {
			list[i] = newLinkJSON(l)
		}
		return a.WriteJSON(list)
	}
	if len(links) == 0 {
		return nil
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintln(table, "NAME\tSTATE\tSENT\tRECEIVED\tPOSITIONS BEHIND\tLAG\tEVENTS/S\tPROBLEM")
	for _, l := range links {
		problem := "-"
		if l.State != client.LinkConnected {
			problem = strings.TrimSuffix("since "+explain.Time(l.Since)+": "+explain.Printable(l.Reason), ": ")
		} else if l.Reason != "" {
			problem = "stalled: " + explain.Printable(l.Reason)
		}
		fmt.Fprintf(table, "%s\t%s\t%d/%d\t%d/%d\t%d\t%s\t%.0f\t%s\n", explain.Printable(l.Name), l.State,
			l.Sent.Cursor, l.Sent.End, l.Received.Cursor, l.Received.End, l.Sent.Behind+l.Received.Behind,
			formatLag(max(l.Sent.Lag, l.Received.Lag)), l.Sent.Rate+l.Received.Rate, problem)
	}
	return output.WrapWrite(table.Flush())
}

func formatLag(d time.Duration) string { return event.FormatDays(d.Round(time.Second)) }

func showCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "show NAME",
		Short: "Show a link's settings and progress",
		Long: `Show a link's settings, its state, and the progress of both directions. For each
direction, the positions refer to the event history of the sending cluster. The counts of
events and bytes restart from zero when the cluster that created the link gets a new
leader.`,
		Example: `  edri links show hub
  edri links show hub --output json`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				l, err := c.Link(ctx, args[0])
				if err != nil {
					return err
				}
				if a.Output != output.Text {
					return a.WriteJSON(newLinkJSON(l))
				}
				return writeLink(a, l)
			})
		}),
	}
}

func writeLink(a *app.App, l client.Link) error {
	table := output.NewTable(a.Stdout)
	row := output.RowWriter(table)
	row("name", l.Name)
	row("state", fmt.Sprintf("%s since %s", l.State, explain.Time(l.Since)))
	row("reason", l.Reason)
	for _, f := range explain.LinkSettings(l) {
		row(f.Name, f.Value)
	}
	flow := func(name string, f client.LinkFlow) {
		row(name, fmt.Sprintf("up to position %d of %d", f.Cursor, f.End))
		if f.Behind > 0 {
			row("  behind", plural.Count(f.Behind, "position")+", "+formatLag(f.Lag))
		}
		row("  copied", fmt.Sprintf("%s in %s, lately %.0f a second", plural.Count(f.Events, "event"), plural.Count(f.Bytes, "byte"), f.Rate))
		if r := f.Refused; r != nil {
			row("  refused", fmt.Sprintf("position %d, type %s, source %s, id %s: %s", r.Position, r.Type, r.Source, r.ID, r.Reason))
		}
	}
	flow("sent", l.Sent)
	flow("received", l.Received)
	return output.WrapWrite(table.Flush())
}
