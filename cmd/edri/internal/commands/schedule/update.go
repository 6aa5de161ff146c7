package schedule

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/ui/explain"
)

func updateCommand(a *app.App) *cobra.Command {
	var f scheduleFlags
	var revision uint64
	cmd := &cobra.Command{
		Use:   "update NAME",
		Short: "Change a schedule",
		Long: `Change the given settings and keep the others. An empty value clears a setting:
--zone ''.

--put, --txn, and --start-workflow with a different workflow replace the whole action.

The exit code is 4 if someone else changes the schedule at the same time, or if you give
--revision and the schedule has a different revision.

An update does not reset the schedule's counters, resume a paused schedule, or cancel
requests that are waiting for a response. Actions that were already due before the update
use the old settings. A new --limit counts only the times that the schedule fires after
the update.`,
		Example: `  edri schedule update report --cron '0 8 * * 1-5' --jitter 1m
  edri schedule update report --revision 3 --data-file report.json`,
		Args: cobra.ExactArgs(1),
	}
	f.register(cmd)
	cmd.Flags().Uint64Var(&revision, "revision", 0, "only if the schedule is at this revision; default its revision when the command starts")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if err := flagvalue.NeedsChange(cmd, "revision"); err != nil {
			return err
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			s, err := c.Schedule(ctx, args[0], client.Linearizable)
			if err != nil {
				return err
			}
			oldAction := s.Spec.Action
			if err := f.change(a, cmd, &s.Spec); err != nil {
				return err
			}
			revision = cmp.Or(revision, s.Revision)
			if s, err = c.UpdateSchedule(ctx, args[0], revision, s.Spec); err != nil {
				return err
			}
			a.Warn(warnings.ActionReplaced, replacedWarnings(oldAction, s.Spec.Action, cmd.Flags().Changed("put"))...)
			if err := writeScheduleChanged(a, s, fmt.Sprintf("schedule %s is changed, and has revision %d", explain.Printable(s.Name), s.Revision)); err != nil {
				return err
			}
			return writeNextTimes(ctx, a, c, s)
		})
	})
	return cmd
}
