package owner

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri owner`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "owner",
		Short: "Show and erase all data of one person or tenant",
		Long: `An owner is a name with at least two segments, such as customer/c-3. It has every stream,
key, run id, schedule and blob whose name equals the owner, or begins with the owner and a
slash. So customer/c-30 is another owner. The children of an owner's runs belong to it too.`,
	}
	a.Group(cmd)
	cmd.AddCommand(showCommand(a), eraseCommand(a))
	return cmd
}

// furtherNames has the flags that select data outside an owner's prefix.
type furtherNames struct {
	streams, keys []string
	runs          string
}

func (n *furtherNames) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&n.streams, "stream", nil, "a further stream of the owner; may be repeated")
	flags.StringArrayVar(&n.keys, "key", nil, "a further key of the owner, as BUCKET/KEY; may be repeated")
	flagvalue.SelectVar(flags, &n.runs, "runs", "further runs of the owner: a filter, as in 'edri workflow ls'")
}

func (n *furtherNames) owner(c *client.Client, name string) client.Owner {
	o := c.Owner(name)
	o.Streams, o.Keys, o.Runs = n.streams, n.keys, n.runs
	return o
}

func showCommand(a *app.App) *cobra.Command {
	var names furtherNames
	cmd := &cobra.Command{
		Use:   "show OWNER",
		Short: "Count the data of an owner, and show how far its erasure has come",
		Long: `Count the data that 'edri owner erase' would delete now, and list the places that it would
not reach. The command needs the same rights as the erasure, and changes nothing. It also
shows the state of the owner's latest erasure.`,
		Example: `  edri owner show customer/c-3
  edri owner show customer/c-3 --stream cart-17 --key default/mail-17`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error { return show(ctx, a, &names, args[0]) }),
	}
	names.addFlags(cmd)
	return cmd
}

func show(ctx context.Context, a *app.App, names *furtherNames, name string) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	report, err := names.owner(c, name).Show(ctx)
	if err != nil {
		return err
	}
	return write(a, report, report.Owner, report.Counts, report.Erasure, report.Unreached)
}

func eraseCommand(a *app.App) *cobra.Command {
	var names furtherNames
	var cancel, terminate, leave, dryRun bool
	cmd := &cobra.Command{
		Use:   "erase OWNER",
		Short: "Permanently erase all data of an owner from all nodes",
		Long: `Delete all data of an owner, and erase it from the files and the Raft logs of all nodes, for
example for a GDPR request. This cannot be stopped or undone. The erasure covers the owner's
streams, keys, runs, schedules, delayed events and blobs. It also covers the earlier values
of the keys, the histories and output of the runs, and the responses and dead-letter reports
of all these.

If the owner has open runs, the command fails and deletes nothing. Give --cancel to let their
code clean up first, or --terminate to end them at once. Only --terminate deletes a run with
an unresolved failure, such as a failed compensation. Otherwise retry or dismiss that run.

The command waits, and then prints a receipt with the places that the erasure has not
reached. The cluster does the work, so it continues if you interrupt the command or if the
leader fails. If a node is down, the erasure is done only after that node has returned or
was removed. 'edri owner show' says how far it has come.

You need the right to erase the owner's streams. You also need the rights to control the
workflows of its runs, to write its keys and blobs, and to define its schedules.`,
		Example: `  edri owner erase customer/c-3
  edri owner erase customer/c-3 --cancel --output json`,
		Args: cobra.ExactArgs(1),
	}
	names.addFlags(cmd)
	flags := cmd.Flags()
	flags.BoolVar(&cancel, "cancel", false, "cancel the owner's open runs, and wait for their ends")
	flags.BoolVar(&terminate, "terminate", false, "terminate the owner's open runs, and delete its unresolved runs too")
	flags.BoolVar(&leave, "no-wait", false, "start the erasure without waiting for it to finish")
	app.DryRunVar(cmd, &dryRun)
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		open := client.RefuseOpenRuns
		switch {
		case cancel && terminate:
			return cli.Usagef("give either --cancel or --terminate")
		case dryRun:
			return show(ctx, a, &names, args[0])
		case cancel:
			open = client.CancelOpenRuns
		case terminate:
			open = client.TerminateOpenRuns
		}
		return erase(ctx, a, &names, args[0], open, !leave)
	})
	return cmd
}

func erase(ctx context.Context, a *app.App, names *furtherNames, name string, open client.OpenRuns, wait bool) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	owner := names.owner(c, name)
	e, err := owner.StartErasure(ctx, open)
	if err != nil {
		return err
	}
	if !wait {
		return a.WriteDone(e, "The erasure of %s has started. 'edri owner show' says how far it has come.", explain.Printable(name))
	}
	e, err = owner.WaitErased(ctx, func(e client.OwnerErasure) { a.Note(explain.OwnerErasure(e)) })
	if err != nil {
		return err
	}
	return write(a, e, e.Owner, e.Counts, &e, e.Unreached)
}

// write prints a report or a receipt. The value is its JSON form.
func write(a *app.App, value any, owner string, counts client.OwnerCounts, e *client.OwnerErasure, unreached []client.Unreached) error {
	var text strings.Builder
	table := output.NewTable(&text)
	row := output.RowWriter(table)
	row("owner", owner)
	for _, count := range explain.OwnerCounts(counts) {
		row(count[0], count[1])
	}
	if e != nil {
		row("erasure", explain.OwnerErasure(*e))
	}
	if e != nil && e.Done() {
		row("receipt", fmt.Sprintf("position %d, in the stream edri/audit", e.Receipt))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	text.WriteString(strings.Join(explain.Unreached(unreached), "\n"))
	return a.WriteDone(value, "%s", text.String())
}
