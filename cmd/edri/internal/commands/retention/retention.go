package retention

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri retention`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "retention", Short: "Show and set how long events are kept"}
	a.Group(cmd)
	cmd.AddCommand(showCommand(a), setCommand(a), unsetCommand(a), eraseCommand(a))
	return cmd
}

func showCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "show",
		Short: "Show the retention limits and which events use the space",
		Long: `Show the retention limits, and the space that events use by category, type and source. A
category is a stream name up to its first slash. The numbers are estimated from a sample
of 4000 events. The sizes are measured before compression. On disk, the compressed history
and its indexes take less than half of the size shown.

Each retention rule is shown with the position up to which it has deleted events. If a
subscription, dead letter, request or run still needs events that are old enough to be
deleted, the output has a line marked "held". This line shows who needs the events, and
which rule is waiting.`,
		Example: `  edri retention show
  edri retention show --output json`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error { return showRetention(ctx, a) }),
	}
}

func showRetention(ctx context.Context, a *app.App) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, stop := a.WaitFirst(ctx, client.Linearizable, 0)
	defer stop()
	r, err := c.Retention(ctx, client.Linearizable)
	if err != nil {
		return err
	}
	rules, err := c.RetentionRules(ctx, client.Linearizable)
	if err != nil {
		return err
	}
	holders, err := c.RetentionHolders(ctx, client.Linearizable)
	if err != nil {
		return err
	}
	u, err := explain.MeasureUsage(ctx, c, r.First, r.Last)
	if err != nil {
		return err
	}
	return writeRetention(a, r, rules, holders, &u)
}

// writeRetention writes the bounds, the rules and holders if there are any and, unless it is nil, what
// takes the space.
func writeRetention(a *app.App, r client.Retention, rules []client.RetentionRule, holders []client.RetentionHolder, u *explain.Usage) error {
	events := event.Position(0)
	if r.Last > 0 {
		events = r.Last - r.First + 1
	}
	runHistory := "purge"
	if r.KeepRunHistory {
		runHistory = "keep"
	}
	if a.Output != output.Text {
		return a.WriteJSON(struct {
			Age           string         `json:"age"`
			Bytes         uint64         `json:"bytes,string"`
			Events        uint64         `json:"events,string"`
			RunHistory    string         `json:"run_history"`
			FirstPosition event.Position `json:"first_position,string"`
			LastPosition  event.Position `json:"last_position,string"`
			Rules         []shownRule    `json:"rules,omitempty"`
			Holders       []shownHolder  `json:"holders,omitempty"`
			Usage         *explain.Usage `json:"usage,omitempty"`
		}{event.FormatDays(r.Age), r.Bytes, r.Events, runHistory, r.First, r.Last, shownRules(rules), shownHolders(holders), u})
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintf(table, "age\t%s\n", orAny(r.Age > 0, event.FormatDays(r.Age)))
	fmt.Fprintf(table, "bytes\t%s\n", orAny(r.Bytes > 0, event.FormatSize(int64(r.Bytes))))
	fmt.Fprintf(table, "events\t%s\n", orAny(r.Events > 0, strconv.FormatUint(r.Events, 10)))
	fmt.Fprintf(table, "run history\t%s\n", runHistory)
	fmt.Fprintf(table, "first position\t%d\n", r.First)
	fmt.Fprintf(table, "last position\t%d\n", r.Last)
	fmt.Fprintf(table, "positions\t%d\n", events)
	if len(rules) > 0 {
		fmt.Fprintln(table)
		writeRules(table, rules)
	}
	writeHolders(table, holders)
	if u != nil {
		writeUsage(table, u)
	}
	return output.WrapWrite(table.Flush())
}

func orAny(bounded bool, bound string) string {
	if bounded {
		return bound
	}
	return "off"
}

// parseSize reads a number of bytes with a unit or without, and 0 or off for none.
func parseSize(s string) (uint64, error) {
	if s == "off" {
		return 0, nil
	}
	n, err := event.ParseSize(s)
	if err != nil {
		return 0, cli.Usagef("--bytes %q: must be a size such as 500MiB, 100GiB or 2TiB, or off", s)
	}
	return uint64(n), nil
}

// parseEvents reads a number of events, and 0 or off for none.
func parseEvents(s string) (uint64, error) {
	if s == "off" {
		return 0, nil
	}
	n, err := strconv.ParseUint(s, 10, 63)
	if err != nil {
		return 0, cli.Usagef("--events %q: must be a number of events, or off", s)
	}
	return n, nil
}
