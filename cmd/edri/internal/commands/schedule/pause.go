package schedule

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server/explain"
)

func pauseCommand(a *app.App) *cobra.Command {
	var note string
	cmd := &cobra.Command{
		Use:     "pause NAME",
		Short:   "Pause a schedule; actions due during the pause are skipped",
		Example: `  edri schedule pause report --note 'until the move is done'`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.PauseSchedule(ctx, args[0], note)
				if err != nil {
					return err
				}
				return writeScheduleChanged(a, s, "schedule "+explain.Printable(s.Name)+" is paused")
			})
		}),
	}
	cmd.Flags().StringVar(&note, "note", "", "reason to record with the change")
	return cmd
}

func resumeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "resume NAME",
		Short:   "Resume a paused schedule, starting with its next due time",
		Example: `  edri schedule resume report`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.ResumeSchedule(ctx, args[0])
				if err != nil {
					return err
				}
				if err := writeScheduleChanged(a, s, "schedule "+explain.Printable(s.Name)+" goes on"); err != nil {
					return err
				}
				return writeNextTimes(ctx, a, c, s)
			})
		}),
	}
}
