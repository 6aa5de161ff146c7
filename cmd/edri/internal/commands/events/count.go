package events

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
)

func countCommand(a *app.App) *cobra.Command {
	var f filterFlags
	cmd := &cobra.Command{
		Use:   "count",
		Short: "Count events in the history",
		Long: `Count the events that 'edri events query' lists with the same flags. The count includes
the events that edri itself writes, unless you give --hide-own or filter by type. To count
by groups, use 'edri sql'.`,
		Example: `  edri events count --type order.placed --where 'data.total > 100 and time >= "1d"'`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			q, err := f.parse()
			if err != nil {
				return err
			}
			return countEvents(ctx, a, q)
		}),
	}
	f.register(cmd.Flags())
	a.AddFailOnWarning(cmd)
	return cmd
}

func countEvents(ctx context.Context, a *app.App, q client.Query) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, answered := a.WaitFirst(ctx, q.Consistency, q.MinPosition)
	defer answered()
	r := c.OpenRead(ctx, q)
	defer r.Close()
	r.OnWarning(func(warning string) { a.Warn(warnings.DeletedEvents, warning) })
	r.OnWhereWarnings(a.WarnOfWhere)
	r.OnProgress(func(event.Position) { answered() })
	var count uint64
	for r.Next() {
		count++
	}
	if err := cmp.Or(r.Err(), app.Warned(ctx)); err != nil {
		return app.TooLong(ctx, err)
	}
	if q.Limit > 0 && count == q.Limit {
		fmt.Fprintln(a.Stderr, "go on with --cursor", r.Cursor())
	}
	return a.WriteDone(map[string]uint64{"count": count}, "%d", count)
}
