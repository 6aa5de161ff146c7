package workflow

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

func listCommand(a *app.App) *cobra.Command {
	var filter, consistency, status, since, by, lastError string
	var failing bool
	var o client.ListOptions
	var limit uint64
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List runs, newest first",
		Long: `List runs, newest first. If the filter selects runs only by a range or prefix of an
attribute, the runs are instead sorted by that attribute, highest value first. With
--limit, the cursor for the next page is printed to standard error.

For an unfinished run that is failing or paused, the last error or the reason for the
pause is shown in brackets after the run's name. With --error, the errors of runs that
have ended are shown too.
` + app.LastErrorsHelp + `

With "--by error", the command counts the runs that ended with an error. It groups them by
workflow, error type and message, and ignores words in the message that contain a digit,
such as order ids. Each row names one example run. Retried and reset runs do not count.
See also 'edri workflow failures'.

` + explain.FilterHelp,
		Example: `  edri workflow ls --status failed --since 1d --by error
  edri workflow ls --failing --error 503
  edri workflow ls --filter 'status = "running" and type = "fulfil"'
  edri workflow ls --filter 'total >= 100 and not (customer prefix "test")' -o jsonl
  edri workflow ls --filter 'status in ("failed", "timed_out") and started >= "2026-01-01"'`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			var err error
			if o.Consistency, err = flagvalue.ParseConsistency(consistency); err != nil {
				return err
			}
			where := explain.FilterOf(filter, status, since)
			if failing {
				where = both("failing = true", where)
			}
			if lastError != "" {
				where = both("last_error contains "+explain.FilterText(lastError), where)
			}
			switch by {
			case "":
				return listRuns(ctx, a, where, limit, o, failing, lastError != "")
			case "error":
				if limit > 0 || o.Cursor != "" {
					return cli.Usagef("--by error counts all runs that match: leave out --limit and --cursor")
				}
				return listFailures(ctx, a, where, o)
			}
			return cli.Usagef("--by %s: the only supported value is error", by)
		}),
	}
	flagvalue.SelectVar(cmd.Flags(), &filter, "filter", "only runs that match")
	flagvalue.SelectVar(cmd.Flags(), &status, "status", "only runs of this status; running includes paused")
	flagvalue.SelectVar(cmd.Flags(), &since, "since", "only runs that started or ended since this time, or within this duration, such as 1d")
	cmd.Flags().BoolVar(&failing, "failing", false, "only runs with a step that is being retried, or that a failure has paused")
	flagvalue.SelectVar(cmd.Flags(), &lastError, "error", "only runs whose last error contains this text")
	cmd.Flags().StringVar(&by, "by", "", "with the value \"error\", count the runs by error instead of listing them")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	cmd.Flags().StringVar(&o.Cursor, "cursor", "", "resume at this cursor from an earlier list with the same filter")
	cmd.Flags().StringVar(&consistency, "consistency", "linearizable", "linearizable (sees every acknowledged write) or stale (may lag behind)")
	return cmd
}

// both joins a condition and a filter, which may be empty.
func both(condition, filter string) string {
	if strings.TrimSpace(filter) == "" {
		return condition
	}
	return condition + " and (" + filter + ")"
}

// listRuns leaves out the errors of ended runs unless asked: their status says enough.
func listRuns(ctx context.Context, a *app.App, filter string, limit uint64, o client.ListOptions, failing, allErrors bool) error {
	var cursor string
	errs := a.NewLastErrors(failing || allErrors)
	err := app.WriteList(ctx, a, limit,
		func(ctx context.Context, c *client.Client) iter.Seq2[client.Run, error] {
			return runsUpTo(ctx, c, filter, limit, o, &cursor)
		},
		fmt.Sprintf("%-10s  %-24s  %-10s  %-20s  %s", "STATUS", "STARTED", "TOOK", "TYPE", "RUN"),
		func(b []byte, r client.Run) []byte {
			b = fmt.Appendf(b, "%-10s  %-24s  %-10s  %-20s  %s",
				explain.RunState(r), explain.Time(r.Started), tookText(r), fmt.Sprintf("%s:%d", explain.Printable(r.Type), r.Version), explain.RunName(r.RunID))
			if r.Status != workflows.Running && !allErrors {
				return b
			}
			return errs.Add(b, explain.RunName(r.RunID), explain.RunError(r))
		},
		func(r client.Run) any { return newRunJSON(r) },
	)
	if err == nil && cursor != "" {
		fmt.Fprintln(a.Stderr, "go on with --cursor", cursor)
	} else { // scripts read the cursor from standard error, so it stands alone
		errs.Tell(a)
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
	return explain.ShortDuration(r.Ended.Sub(r.Started))
}
