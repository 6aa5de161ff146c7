package events

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/readrights"
)

const defaultLast = 10

func tailCommand(a *app.App) *cobra.Command {
	var f filterFlags
	var last uint64
	cmd := &cobra.Command{
		Use:   "tail",
		Short: "Follow new events",
		Long: `Print the latest matching events, then each new one, until interrupted. To start
elsewhere, use --from, --since or --cursor. If a node fails, the command continues
without missing or repeating an event.`,
		Example: `  edri events tail --type-prefix order.
  edri events tail --where 'data.items[*].sku = "sku-17"'
  edri events tail --stream-prefix account/ --from 1 --output jsonl`,
		Args: cobra.NoArgs,
	}
	flags := cmd.Flags()
	f.register(flags)
	a.AddFailOnWarning(cmd)
	flags.Uint64VarP(&last, "last", "n", defaultLast, "number of past events to print first")
	cmd.MarkFlagsMutuallyExclusive("last", "from")
	cmd.MarkFlagsMutuallyExclusive("last", "since")
	cmd.MarkFlagsMutuallyExclusive("last", "cursor")
	cmd.RunE = a.Action(func(ctx context.Context, _ []string) error {
		q, err := f.parse()
		if err != nil {
			return err
		}
		if flags.Changed("from") || flags.Changed("since") || flags.Changed("cursor") {
			return tail(ctx, a, q, nil)
		}
		return tail(ctx, a, q, &last)
	})
	return cmd
}

// tail follows; last, if not nil, is how many events to show from before.
func tail(ctx context.Context, a *app.App, q client.Query, last *uint64) error {
	c, err := a.ConnectToStay()
	if err != nil {
		return err
	}
	defer c.Close()
	out := output.NewListWriter(a.Stdout, a.Output)
	err = follow(ctx, a, c, q, last, out)
	if err != nil && out.Count == 0 && !errors.Is(context.Cause(ctx), app.ErrInterrupted) {
		return err // nothing of a list was begun
	}
	return errors.Join(err, out.Close())
}

func follow(ctx context.Context, a *app.App, c *client.Client, q client.Query, last *uint64, out *output.ListWriter) error {
	if last != nil {
		done, err := showLast(ctx, a, c, &q, *last, out)
		if err != nil || done {
			return err
		}
	}
	r := c.OpenTail(ctx, q)
	defer r.Close()
	r.OnWarning(func(warning string) { a.Warn(warnings.DeletedEvents, warning) })
	r.OnWhereWarnings(a.WarnOfWhere)
	for r.Next() {
		e := r.Event()
		if err := out.Event(&e); err != nil {
			return err
		}
		if err := out.Flush(); err != nil {
			return err
		}
	}
	return r.Err()
}

// showLast shows the last events before now and moves the query behind them.
// done: the limit is reached with them.
func showLast(ctx context.Context, a *app.App, c *client.Client, q *client.Query, last uint64, out *output.ListWriter) (done bool, err error) {
	status, err := c.Status(ctx)
	if err != nil {
		return false, fmt.Errorf("find the end of the history: %w", err)
	}
	// Events behind this position are new. Other nodes may not have reached it yet.
	end := status.LastPosition
	q.Epoch = status.Epoch
	if q.To > 0 && q.To < end {
		end = q.To
	}
	if last > 0 && end > 0 {
		if err := checkWhere(ctx, c, *q, end); err != nil {
			return false, err
		}
		q.LenientWhere = true
		before := *q
		before.Reverse, before.To, before.MinPosition = true, end, max(end, q.MinPosition)
		before.Limit = last
		if q.Limit > 0 {
			before.Limit = min(last, q.Limit)
		}
		var found []event.Recorded
		r := c.OpenRead(ctx, before)
		defer r.Close()
		r.OnWhereWarnings(a.WarnOfWhere)
		for r.Next() {
			found = append(found, r.Event())
		}
		if err := r.Err(); err != nil {
			return false, err
		}
		for _, e := range slices.Backward(found) {
			if err := out.Event(&e); err != nil {
				return false, err
			}
		}
		if err := out.Flush(); err != nil {
			return false, err
		}
		if q.Limit > 0 {
			q.Limit -= uint64(len(found))
			if q.Limit == 0 {
				return true, nil
			}
		}
	}
	q.From = end + 1
	return q.To > 0 && q.To < q.From, nil
}

// checkWhere lets the node refuse a where before any event is shown. It begins a tail that ends at once.
func checkWhere(ctx context.Context, c *client.Client, q client.Query, end event.Position) error {
	if q.Where == "" {
		return nil
	}
	q.From, q.To = end, end
	r := c.OpenTail(readrights.WithNone(ctx), q)
	defer r.Close()
	r.OnWarning(func(string) {})
	r.OnWhereWarnings(func([]string) {})
	if !r.Next() && event.CodeOf(r.Err()) == event.CodeInvalid {
		return r.Err()
	}
	return nil // the reads that follow report any other error
}
