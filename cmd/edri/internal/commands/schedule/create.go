package schedule

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/explain"
)

func createCommand(a *app.App) *cobra.Command {
	var f scheduleFlags
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a schedule",
		Long: `Create a schedule. At each scheduled time, the schedule performs one of these actions
exactly once:

  --type            append an event
  --type --request  send a request
  --put, --txn      change keys
  --start-workflow  start a run

Skipped and failed actions are reported as events in the stream schedule/NAME. The
command prints the schedule's next three due times, so that you can check them.`,
		Example: `  edri schedule create report --cron '0 7 * * 1-5' --zone Europe/Berlin --type report.due --exclude-dates 2026-12-24/2026-12-31
  edri schedule create poll --every 30s --jitter 5s --request --within 20s --type poll.asked --overlap skip
  edri schedule create open --cron '0 9 * * 1-5' --zone Europe/Berlin --put open=yes`,
		Args: cobra.ExactArgs(1),
	}
	f.register(cmd)
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		spec := client.ScheduleSpec{CatchUp: client.CatchUpLast}
		if err := f.change(a, cmd, &spec); err != nil {
			return err
		}
		switch {
		case !f.given():
			return cli.Usagef("one of --cron, --every and --at is required")
		case spec.Action.Keys == nil && spec.Action.Start == nil && spec.Action.Event.Type == "":
			return cli.Usagef("one of --type, --put, --txn and --start-workflow is required")
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			s, err := c.CreateSchedule(ctx, args[0], spec)
			if err != nil {
				return err
			}
			if err := writeScheduleChanged(a, s, fmt.Sprintf("schedule %s is there", explain.Printable(s.Name))); err != nil {
				return err
			}
			return writeNextTimes(ctx, a, c, s)
		})
	})
	return cmd
}
