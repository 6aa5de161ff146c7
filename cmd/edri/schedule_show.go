package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/ui/explain"
)

func (a *app) scheduleShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "show NAME",
		Short:   "Show a schedule's settings, next time and counters",
		Example: `  edri schedule show report`,
		Args:    cobra.ExactArgs(1),
		RunE: a.does(func(ctx context.Context, args []string) error {
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.Schedule(ctx, args[0], client.Linearizable)
				if err != nil {
					return err
				}
				if a.output != outputText {
					return a.writeJSON(newScheduleJSON(s))
				}
				if s.Failed > 0 {
					defer a.warnOfMissingPermissions(ctx, c, "schedule", s.Name)
				}
				return a.writeSchedule(s)
			})
		}),
	}
}

func (a *app) writeSchedule(s client.Schedule) error {
	table := newTable(a.stdout)
	row := rowWriter(table)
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
		row("due", formatTime(s.Due))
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
		row("backfill", fmt.Sprintf("batch %d: done up to %s, goes to %s", b.Batch, formatTime(b.Through), formatTime(b.To)))
	}
	row("created", formatTime(s.Created))
	row("incarnation", s.Incarnation)
	row("revision", s.Revision)
	return wrapWrite(table.Flush())
}
