package events

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
)

func queryCommand(a *app.App) *cobra.Command {
	var f filterFlags
	var reverse bool
	cmd := &cobra.Command{
		Use:     "query",
		Aliases: []string{"ls", "list"},
		Short:   "Read events from the history",
		Long: `Read the events that match all given flags, oldest first. With --limit, the cursor for
the next page is printed to standard error.

--where filters events by a condition on the fields below. The condition cannot use an
index, so narrow the search with --type or --stream if you can.

  data.a.b, data.a[0], data["odd name"]   a value in JSON data
  data.a[*].b                             any element of an array
  id, type, source, subject, stream       an attribute; ext.NAME for an extension
  time                                    the event's time, or else its commit time

Compare with =, !=, <, <=, >, >=, "in (a, b)", "prefix" or "contains". To test whether a
field is present, write "exists FIELD". Combine conditions with "and", "or", "not" and
parentheses. A value is a string in double quotes, a number, true, false, null or a time.
Numbers are compared without rounding. Write a time in UTC, such as "2026-12-18 10:00", or
as an age, such as "1d" for one day ago. If a field is missing or has a different type
than the value, the comparison is false. The exception is "a != b", which means "not (a =
b)". A condition may be up to 8 KiB long, and may use up to 8 different field paths.

The operators <, <=, > and >= treat a numeric string such as "70.50" as a number when the
other side is a number. Two strings that both contain times are compared chronologically.

The command fails, and prints no event, if the condition misreads a value or misspells a
path. The error shows a corrected condition. To overrule it, write unchecked(CONDITION).`,
		Example: `  edri events query --stream order/1
  edri events query --type-prefix order. --since 1d --reverse --limit 10
  edri events query --type order.placed --where 'data.total > 100 and time >= "2026-03-01"'
  edri events query --stream-prefix account/ --output jsonl > accounts.ndjson`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			q, err := f.parse()
			if err != nil {
				return err
			}
			q.Reverse = reverse
			if q.Stream == event.AuditStream && a.Output == output.Text {
				a.Note("'edri audit' also shows who acted")
			}
			return query(ctx, a, q, (*output.ListWriter).Event)
		}),
	}
	f.register(cmd.Flags())
	a.AddFailOnWarning(cmd)
	cmd.Flags().BoolVar(&reverse, "reverse", false, "newest first")
	return cmd
}

func query(ctx context.Context, a *app.App, q client.Query, write func(*output.ListWriter, *event.Recorded) error) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, answered := a.WaitFirst(ctx, q.Consistency, q.MinPosition)
	held := output.Hold(a.Stdout, q.Where != "") // the last event may show that the where is wrong
	defer held.Discard()
	out := output.NewListWriter(held, a.Output)
	r := c.OpenRead(ctx, q)
	defer r.Close()
	r.OnWarning(func(warning string) { a.Warn(warnings.DeletedEvents, warning) })
	var doubts []string
	r.OnWhereWarnings(func(list []string) { doubts = list })
	defer func() { a.Warn(warnings.UnmatchedField, doubts...) }() // below the events
	if q.Where != "" {                                            // a search may take long to find its first event
		r.OnProgress(func(event.Position) { answered() })
	}
	for r.Next() {
		answered()
		e := r.Event()
		if err := write(out, &e); err != nil {
			return err
		}
	}
	answered()
	if err := r.Err(); err != nil {
		if out.Count > 0 {
			err = errors.Join(err, out.Close())
		}
		return app.TooLong(ctx, err)
	}
	if err := errors.Join(out.Close(), held.Release()); err != nil {
		return err
	}
	if q.Limit > 0 && uint64(out.Count) == q.Limit && r.Cursor() != "" {
		fmt.Fprintln(a.Stderr, "go on with --cursor", r.Cursor())
	}
	return nil
}
