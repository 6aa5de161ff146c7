package cluster

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
)

func resumeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "resume",
		Short: "Resume a cluster that was restored with --paused",
		Long: `Resume a cluster that was restored with --paused. Schedules fire, delayed events are
appended, subscriptions deliver and workflows run. Work that became due during the pause
is handled as if the cluster had been down for that time. It is safe to repeat this
command.`,
		Example: `  edri cluster resume`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			c, err := a.Connect(a.Timeout)
			if err != nil {
				return err
			}
			defer c.Close()
			if err := c.ResumeCluster(ctx); err != nil {
				return err
			}
			return a.WriteDone(map[string]bool{"paused": false}, "The cluster acts by itself.")
		}),
	}
}
