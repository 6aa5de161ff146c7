package main

import (
	"context"
	"fmt"
	"iter"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/explain"
	"github.com/edri-io/edri/workflows"
)

// filterHelp explains filters.
const filterHelp = `A filter compares fields with values, as in: type = "fulfil" and status = "failed"
  operators  =, !=, <, <=, >, >=, in (...), prefix; and, or, not, parentheses
  fields     status, type, id, started, ended, version, paused, error (the error's type),
             and the attributes that workflows declare
  values     strings and times need double quotes; a time is RFC 3339 or a date
  status     running, paused, completed, failed, canceled, terminated, timed_out or
             continued; running includes paused
  paused     true or false`

func (a *app) workflowListCommand() *cobra.Command {
	var filter, consistency, status, since, by string
	var o client.ListOptions
	var limit uint64
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List runs, newest first",
		Long: `List runs, newest first. If the filter narrows the search only by a range or prefix of
an attribute, the highest values come first. With --limit, the cursor for the next page
is printed to standard error.

--by error counts the runs that ended with an error. It groups them by workflow, error
type and message, and ignores words that contain a digit. Each row names one example
run.

` + filterHelp,
		Example: `  edri workflow ls --status failed --since 1d --by error
  edri workflow ls --filter 'status = "running" and type = "fulfil"'
  edri workflow ls --filter 'total >= 100 and not (customer prefix "test")' -o jsonl
  edri workflow ls --filter 'status in ("failed", "timed_out") and started >= "2026-01-01"'`,
		Args: cobra.NoArgs,
		RunE: a.does(func(ctx context.Context, _ []string) error {
			var err error
			if o.Consistency, err = parseConsistency(consistency); err != nil {
				return err
			}
			where := explain.FilterOf(filter, status, since)
			switch by {
			case "":
				return a.listRuns(ctx, where, limit, o)
			case "error":
				if limit > 0 || o.Cursor != "" {
					return usagef("--by error counts all runs that match: leave out --limit and --cursor")
				}
				return a.listFailures(ctx, where, o)
			}
			return usagef("--by %s: the only supported value is error", by)
		}),
	}
	cmd.Flags().StringVar(&filter, "filter", "", "only runs that match")
	cmd.Flags().StringVar(&status, "status", "", "only runs of this status; running includes paused")
	cmd.Flags().StringVar(&since, "since", "", "only runs that started or ended since this time, or within this duration, such as 1d")
	cmd.Flags().StringVar(&by, "by", "", "with the value \"error\", count the runs by error instead of listing them")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	cmd.Flags().StringVar(&o.Cursor, "cursor", "", "resume at this cursor from an earlier list with the same filter")
	cmd.Flags().StringVar(&consistency, "consistency", "linearizable", "linearizable (sees every acknowledged write) or stale (may lag behind)")
	return cmd
}

func (a *app) listRuns(ctx context.Context, filter string, limit uint64, o client.ListOptions) error {
	var cursor string
	err := writeList(ctx, a, limit,
		func(ctx context.Context, c *client.Client) iter.Seq2[client.Run, error] {
			return runsUpTo(ctx, c, filter, limit, o, &cursor)
		},
		fmt.Sprintf("%-10s  %-24s  %-10s  %-20s  %s", "STATUS", "STARTED", "TOOK", "TYPE", "RUN"),
		func(b []byte, r client.Run) []byte {
			return fmt.Appendf(b, "%-10s  %-24s  %-10s  %-20s  %s",
				statusText(r), formatTime(r.Started), tookText(r), fmt.Sprintf("%s:%d", printable(r.Type), r.Version), runName(r.RunID))
		},
		func(r client.Run) any { return newRunJSON(r) },
	)
	if err == nil && cursor != "" {
		fmt.Fprintln(a.stderr, "go on with --cursor", cursor)
	}
	return err
}

// maxRunPage is how many runs one call returns at most.
const maxRunPage = 1000

// runsUpTo returns at most limit runs (0: all), and sets cursor where there may be more. No page
// is larger than the rest of the limit, so that the cursor of the last one is behind the last
// run.
func runsUpTo(ctx context.Context, c *client.Client, filter string, limit uint64, o client.ListOptions, cursor *string) iter.Seq2[client.Run, error] {
	return func(yield func(client.Run, error) bool) {
		for count := uint64(0); ; {
			o.Page = maxRunPage
			if limit > 0 {
				o.Page = int(min(limit-count, maxRunPage))
			}
			page, err := runPage(ctx, c, filter, o)
			if err != nil {
				yield(client.Run{}, err)
				return
			}
			count += uint64(len(page.Runs))
			if limit > 0 && count == limit {
				*cursor = page.Cursor // before the last is yielded, behind which nobody asks for more
			}
			for _, r := range page.Runs {
				if !yield(r, nil) {
					return
				}
			}
			if o.Cursor = page.Cursor; o.Cursor == "" || limit > 0 && count == limit {
				return
			}
		}
	}
}

// runPage returns one page of runs.
func runPage(ctx context.Context, c *client.Client, filter string, o client.ListOptions) (client.RunPage, error) {
	next, stop := iter.Pull2(c.RunPages(ctx, filter, o))
	defer stop()
	page, err, _ := next() // there is always a first
	return page, err
}

// tookText is how long a run took, a dash for one that has not ended.
func tookText(r client.Run) string {
	if r.Status == workflows.Running {
		return "-"
	}
	return shortDuration(r.Ended.Sub(r.Started))
}
