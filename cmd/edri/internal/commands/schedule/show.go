package schedule

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
)

func showCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "show NAME",
		Short:   "Show a schedule's settings, next time and counters",
		Example: `  edri schedule show report`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.Schedule(ctx, args[0], client.Linearizable)
				if err != nil {
					return err
				}
				if a.Output != output.Text {
					return a.WriteJSON(newScheduleJSON(s))
				}
				if s.Failed > 0 {
					defer a.WarnOfMissingPermissions(ctx, c, "schedule", s.Name)
				}
				return writeSchedule(a, s)
			})
		}),
	}
}

func writeSchedule(a *app.App, s client.Schedule) error {
	table := output.NewTable(a.Stdout)
	row := output.RowWriter(table)
	spec := s.Spec
	row("name", s.Name)
	row("description", spec.Description)
	row("state", explain.ScheduleState(s))
	row("note", s.Note)
	row("actor", s.Actor)
	row("paused by", s.PausedBy)
	for _, f := range explain.ScheduleSettings(spec) {
		row(f.Name, f.Value)
	}
	row("next", nextText(s))
	if !s.Due.Equal(s.Next) {
		row("due", explain.Time(s.Due))
	}
	if spec.Limit > 0 {
		row("left", s.Left)
	}
	row("fired", s.Fired)
	row("skipped", s.Skipped)
	row("missed", s.Missed)
	row("late", s.Late)
	row("failed", s.Failed)
	row("running", s.Running)
	row("buffered", s.Buffered)
	for _, b := range s.Backfills {
		row("backfill", fmt.Sprintf("batch %d: done up to %s, goes to %s", b.Batch, explain.Time(b.Through), explain.Time(b.To)))
	}
	row("created", explain.Time(s.Created))
	row("incarnation", s.Incarnation)
	row("revision", s.Revision)
	return output.WrapWrite(table.Flush())
}
