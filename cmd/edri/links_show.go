package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/explain"
)

func (a *app) linksListCommand() *cobra.Command {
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
		RunE: a.does(func(ctx context.Context, _ []string) error {
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				links, _, err := c.Links(ctx)
				if err != nil {
					return err
				}
				return a.writeLinks(links)
			})
		}),
	}
}

func (a *app) writeLinks(links []client.Link) error {
	if a.output != outputText {
		list := make([]linkJSON, len(links))
		for i, l := range links {
			list[i] = newLinkJSON(l)
		}
		return a.writeJSON(list)
	}
	if len(links) == 0 {
		return nil
	}
	table := newTable(a.stdout)
	fmt.Fprintln(table, "NAME\tSTATE\tSENT\tRECEIVED\tPOSITIONS BEHIND\tLAG\tEVENTS/S\tPROBLEM")
	for _, l := range links {
		problem := "-"
		if l.State != client.LinkConnected {
			problem = strings.TrimSuffix("since "+formatTime(l.Since)+": "+printable(l.Reason), ": ")
		} else if l.Reason != "" {
			problem = "stalled: " + printable(l.Reason)
		}
		fmt.Fprintf(table, "%s\t%s\t%d/%d\t%d/%d\t%d\t%s\t%.0f\t%s\n", printable(l.Name), l.State,
			l.Sent.Cursor, l.Sent.End, l.Received.Cursor, l.Received.End, l.Sent.Behind+l.Received.Behind,
			formatLag(max(l.Sent.Lag, l.Received.Lag)), l.Sent.Rate+l.Received.Rate, problem)
	}
	return wrapWrite(table.Flush())
}

func formatLag(d time.Duration) string { return event.FormatDays(d.Round(time.Second)) }

func (a *app) linksShowCommand() *cobra.Command {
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
		RunE: a.does(func(ctx context.Context, args []string) error {
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				l, err := c.Link(ctx, args[0])
				if err != nil {
					return err
				}
				if a.output != outputText {
					return a.writeJSON(newLinkJSON(l))
				}
				return a.writeLink(l)
			})
		}),
	}
}

func (a *app) writeLink(l client.Link) error {
	table := newTable(a.stdout)
	row := rowWriter(table)
	row("name", l.Name)
	row("state", fmt.Sprintf("%s since %s", l.State, formatTime(l.Since)))
	row("reason", l.Reason)
	for _, f := range explain.LinkSettings(l) {
		row(f.Name, f.Value)
	}
	flow := func(name string, f client.LinkFlow) {
		row(name, fmt.Sprintf("up to position %d of %d", f.Cursor, f.End))
		if f.Behind > 0 {
			row("  behind", event.FormatCount(f.Behind, "position")+", "+formatLag(f.Lag))
		}
		row("  copied", fmt.Sprintf("%s in %s, lately %.0f a second", event.FormatCount(f.Events, "event"), event.FormatCount(f.Bytes, "byte"), f.Rate))
		if r := f.Refused; r != nil {
			row("  refused", fmt.Sprintf("position %d, type %s, source %s, id %s: %s", r.Position, r.Type, r.Source, r.ID, r.Reason))
		}
	}
	flow("sent", l.Sent)
	flow("received", l.Received)
	return wrapWrite(table.Flush())
}
