package main

import (
	"context"

	"github.com/spf13/cobra"
)

func (a *app) clusterResumeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "resume",
		Short: "Resume a cluster that was restored with --paused",
		Long: `Resume a cluster that was restored with --paused. Schedules fire, delayed events are
appended, subscriptions deliver and workflows run. Work that became due during the pause
is handled as if the cluster had been down for that time. It is safe to repeat this
command.`,
		Example: `  edri cluster resume`,
		Args:    cobra.NoArgs,
		RunE: a.does(func(ctx context.Context, _ []string) error {
			c, err := a.connect(a.timeout)
			if err != nil {
				return err
			}
			defer c.Close()
			if err := c.ResumeCluster(ctx); err != nil {
				return err
			}
			return a.writeDone(map[string]bool{"paused": false}, "The cluster acts by itself.")
		}),
	}
}
