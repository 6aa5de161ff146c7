package schedule

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/explain"
)

var limitMeanings = map[string]client.LimitCounts{"": 0, "in-all": client.LimitInAll, "from-now": client.LimitFromNow}

func updateCommand(a *app.App) *cobra.Command {
	var f scheduleFlags
	var revision uint64
	var counts string
	cmd := &cobra.Command{
		Use:   "update NAME",
		Short: "Change a schedule",
		Long: `Change the given settings and keep the others. An empty value clears a setting:
--zone ''.

--txn replaces the whole action. --put replaces the keys, and is refused if the schedule
would lose a bucket, a condition or a TTL.

The exit code is 4 if someone else changes the schedule at the same time, or if you give
--revision and the schedule has a different revision.

An update does not reset the schedule's counters, resume a paused schedule, or cancel
requests that are waiting for a response. Actions that were already due before the update
use the old settings. To change the --limit of a schedule that has fired, also give
--limit-counts.`,
		Example: `  edri schedule update report --cron '0 8 * * 1-5' --jitter 1m
  edri schedule update report --revision 3 --data-file report.json`,
		Args: cobra.ExactArgs(1),
	}
	f.register(cmd)
	cmd.Flags().Uint64Var(&revision, "revision", 0, "only if the schedule is at this revision; default its revision when the command starts")
	cmd.Flags().StringVar(&counts, "limit-counts", "", "what a changed --limit counts: in-all includes the fires so far, and from-now does not")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if err := flagvalue.NeedsChange(cmd, "revision"); err != nil {
			return err
		}
		meaning, isKnown := limitMeanings[strings.ReplaceAll(counts, "_", "-")]
		if !isKnown || counts != "" && !cmd.Flags().Changed("limit") {
			return cli.Usagef("--limit-counts must be in-all or from-now, and needs --limit")
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			s, err := c.Schedule(ctx, args[0], client.Linearizable)
			if err != nil {
				return err
			}
			if err := checkPutKeeps(cmd, s.Spec.Action.Keys); err != nil {
				return err
			}
			s.Spec.LimitCounts = meaning
			if err := f.change(a, cmd, &s.Spec); err != nil {
				return err
			}
			revision = cmp.Or(revision, s.Revision)
			if s, err = c.UpdateSchedule(ctx, args[0], revision, s.Spec); err != nil {
				return err
			}
			if err := writeScheduleChanged(a, s, fmt.Sprintf("schedule %s is changed, and has revision %d", explain.Printable(s.Name), s.Revision)); err != nil {
				return err
			}
			return writeNextTimes(ctx, a, c, s)
		})
	})
	return cmd
}

// checkPutKeeps refuses --put if the schedule's transaction has settings that the flags do not repeat.
func checkPutKeeps(cmd *cobra.Command, was *client.KeyTxn) error {
	if was == nil || !cmd.Flags().Changed("put") {
		return nil
	}
	for _, step := range was.Then {
		described := step.String()
		switch {
		case len(was.If) > 0 || strings.Contains(described, " at revision ") || strings.Contains(described, " with TTL "):
			return cli.Usagef("--put would remove the conditions or the TTL of the schedule's keys; give the whole transaction with --txn")
		case !cmd.Flags().Changed("bucket") && !strings.Contains(described, " default/"):
			return cli.Usagef("the schedule's action is to %s; give --bucket together with --put", explain.Printable(described))
		}
	}
	return nil
}
