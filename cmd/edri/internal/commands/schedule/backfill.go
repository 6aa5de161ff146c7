package schedule

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

func backfillCommand(a *app.App) *cobra.Command {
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
		Example: `  edri schedule backfill report --from 2026-03-01 --to 2026-03-31T23:59:59
  edri schedule backfill report --from 2d
  edri schedule backfill report --stop 1234`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			if stop != 0 {
				return stopBackfill(ctx, a, args[0], stop)
			}
			if from == "" {
				return cli.Usagef("--from is required")
			}
			_, _, err := parseRange(from, to, "")
			if err != nil {
				return err // before anyone is asked
			}
			var options client.BackfillOptions
			if overlap != "" {
				if options.Overlap, err = client.ParseOverlap(overlap); err != nil {
					return badFlag(err)
				}
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				zone, err := zoneOf(ctx, c, args[0], from, to)
				if err != nil {
					return err
				}
				first, last, err := parseRange(from, to, zone)
				if err != nil {
					return err
				}
				batch, err := c.BackfillWith(ctx, args[0], first, last, options)
				if err != nil {
					return err
				}
				if a.Output != output.Text {
					return a.WriteJSON(struct {
						Batch uint64 `json:"batch,string"`
					}{batch})
				}
				if _, err := fmt.Fprintf(a.Stdout, "batch %d\n", batch); err != nil {
					return output.WrapWrite(err)
				}
				return writeBackfilled(ctx, a, c, args[0], first, last)
			})
		}),
	}
	cmd.Flags().StringVar(&from, "from", "", "start of the range: a time such as 2026-12-18 10:00 in the schedule's zone, or how long ago, such as 1d (required)")
	cmd.Flags().StringVar(&to, "to", "0s", "end of the range, in the format of --from; a date needs a time")
	cmd.Flags().StringVar(&overlap, "overlap", "", "buffer-all (one request or run at a time) or allow (no waiting); default buffer-all, or allow if that is the schedule's own policy")
	cmd.Flags().Uint64Var(&stop, "stop", 0, "stop the backfill with this batch number; requests and runs that it has started continue")
	for _, flag := range []string{"from", "to", "overlap"} {
		cmd.MarkFlagsMutuallyExclusive("stop", flag)
	}
	return cmd
}

func parseRange(from, to, zone string) (first, last time.Time, err error) {
	now := time.Now()
	first, errFrom := flagvalue.ParseWhenIn("from", from, now, zone)
	last, errTo := flagvalue.ParseWhenIn("to", to, now, zone)
	return first, last, cmp.Or(errFrom, errTo, flagvalue.CheckUpperBound("to", to))
}

// zoneOf returns a schedule's zone if one of the times needs it. A caller who cannot read the schedule may backfill it
// with other times.
func zoneOf(ctx context.Context, c *client.Client, name string, times ...string) (string, error) {
	isLocal := func(text string) bool {
		inUTC, _ := event.ParsePast(text, time.Time{})
		elsewhere, _ := event.ParsePastIn(text, time.Time{}, time.FixedZone("", 3600))
		return !elsewhere.Equal(inUTC)
	}
	if !slices.ContainsFunc(times, isLocal) {
		return "", nil
	}
	s, err := c.Schedule(ctx, name, client.Linearizable)
	if event.CodeOf(err) == event.CodeDenied {
		return "", fmt.Errorf("read the schedule's time zone: %w; give each time an offset, such as +01:00", err)
	}
	return s.Spec.Zone, err
}

func stopBackfill(ctx context.Context, a *app.App, name string, batch uint64) error {
	return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		s, err := c.StopBackfill(ctx, name, batch)
		if err != nil {
			return err
		}
		return writeScheduleChanged(a, s, fmt.Sprintf("backfill %d of schedule %s is stopped", batch, explain.Printable(s.Name)))
	})
}

// writeBackfilled writes for how many times a schedule is made up for: there may be none.
func writeBackfilled(ctx context.Context, a *app.App, c *client.Client, name string, from, to time.Time) error {
	_, text, err := explain.BackfillTimes(ctx, c, name, from, to)
	if err != nil {
		a.Note("cannot count the times in this range: " + err.Error())
		return nil
	}
	_, err = fmt.Fprintln(a.Stdout, text)
	return output.WrapWrite(err)
}
