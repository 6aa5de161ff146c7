package bench

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
)

func scheduleCommand(a *app.App) *cobra.Command {
	var cfg bench.SchedulesConfig
	cmd := &cobra.Command{
		Use:   "schedule",
		Short: "Measure how late schedules fire",
		Long: `Measure the delay from a schedule's due time until a reader receives the scheduled event.
In one measurement, the due times are distributed evenly over the period given by
--spread. In a second measurement, all schedules are due in the same second.

This machine's clock must agree with the cluster's. The schedules are deleted
afterwards. Their events stay in the history.`,
		Example: `  edri bench schedule
  edri bench schedule --schedules 1000 --spread 10s --lead 5s`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			if err := prepareBench(a, &cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Schedules(ctx, cfg)
			if err != nil {
				return err
			}
			return writeReport(a, report)
		}),
	}
	flags := cmd.Flags()
	flags.IntVar(&cfg.Schedules, "schedules", 10_000, "number of schedules")
	flagvalue.DurationVar(flags, &cfg.Spread, "spread", time.Minute, "period over which the due times are spread, in whole seconds")
	flagvalue.DurationVar(flags, &cfg.Lead, "lead", 30*time.Second, "time allowed for creating the schedules before the first is due")
	return cmd
}
