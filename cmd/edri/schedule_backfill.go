package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/ui/explain"
)

func (a *app) scheduleBackfillCommand() *cobra.Command {
	var from, to, overlap string
	var stop uint64
	cmd := &cobra.Command{
		Use:   "backfill NAME --from TIME",
		Short: "Fire a schedule for a past time range",
		Long: `Run a schedule's action once for each scheduled time from --from to --to, inclusive. The
action runs even for times at which the schedule has already fired. If the action sends a
request or starts a workflow run, the backfill waits for that request or run to end before
it fires again, so no scheduled time is skipped. The schedule also keeps firing as usual.

The command returns at once. 'edri schedule show' shows the progress, and --stop stops a
backfill.`,
		Example: `  edri schedule backfill report --from 2026-03-01 --to 2026-03-31T23:59:59Z
  edri schedule backfill report --from 2d
  edri schedule backfill report --stop 1234`,
		Args: cobra.ExactArgs(1),
		RunE: a.does(func(ctx context.Context, args []string) error {
			if stop != 0 {
				return a.stopBackfill(ctx, args[0], stop)
			}
			now := time.Now()
			if from == "" {
				return usagef("--from is required")
			}
			first, err := parseWhen("from", from, now)
			if err != nil {
				return err
			}
			last, err := parseWhen("to", to, now)
			if err != nil {
				return err
			}
			var options client.BackfillOptions
			if overlap != "" {
				if options.Overlap, err = client.ParseOverlap(overlap); err != nil {
					return badFlag(err)
				}
			}
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				batch, err := c.BackfillWith(ctx, args[0], first, last, options)
				if err != nil {
					return err
				}
				if a.output != outputText {
					return a.writeJSON(struct {
						Batch uint64 `json:"batch,string"`
					}{batch})
				}
				if _, err := fmt.Fprintf(a.stdout, "batch %d\n", batch); err != nil {
					return wrapWrite(err)
				}
				return a.writeBackfilled(ctx, c, args[0], first, last)
			})
		}),
	}
	cmd.Flags().StringVar(&from, "from", "", "start of the range: a time such as 2026-12-18 10:00, or how long ago, such as 1d (required)")
	cmd.Flags().StringVar(&to, "to", "0s", "end of the range, in the format of --from")
	cmd.Flags().StringVar(&overlap, "overlap", "", "buffer-all (one request or run at a time) or allow (no waiting); default buffer-all, or allow if that is the schedule's own policy")
	cmd.Flags().Uint64Var(&stop, "stop", 0, "stop the backfill with this batch number; requests and runs that it has started continue")
	for _, flag := range []string{"from", "to", "overlap"} {
		cmd.MarkFlagsMutuallyExclusive("stop", flag)
	}
	return cmd
}

func (a *app) stopBackfill(ctx context.Context, name string, batch uint64) error {
	return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
		s, err := c.StopBackfill(ctx, name, batch)
		if err != nil {
			return err
		}
		return a.writeScheduleChanged(s, fmt.Sprintf("backfill %d of schedule %s is stopped", batch, printable(s.Name)))
	})
}

// writeBackfilled writes for how many times a schedule is made up for: there may be none.
func (a *app) writeBackfilled(ctx context.Context, c *client.Client, name string, from, to time.Time) error {
	_, text, err := explain.BackfillTimes(ctx, c, name, from, to)
	if err != nil {
		a.note("cannot count the times in this range: " + err.Error())
		return nil
	}
	_, err = fmt.Fprintln(a.stdout, text)
	return wrapWrite(err)
}
