package bench

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
)

func workflowCommand(a *app.App) *cobra.Command {
	var cfg bench.WorkflowConfig
	cmd := &cobra.Command{
		Use:   "workflow",
		Short: "Measure workflow runs and compare them with appends",
		Long: `Measure concurrent runs of a workflow with three trivial steps, from start to end. The
worker runs in this process. For comparison, the command also measures plain appends, with
one producer for each concurrent run.

The events stay in the history. The runs are deleted after a minute.`,
		Example: `  edri bench workflow
  edri bench workflow --in-flight 1,64 --duration 5s`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			if err := prepareBench(a, &cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Workflow(ctx, cfg)
			if err != nil {
				return err
			}
			return writeReport(a, report)
		}),
	}
	flags := cmd.Flags()
	flags.IntSliceVar(&cfg.InFlight, "in-flight", []int{1, 16, 64}, "numbers of concurrent runs to measure")
	flags.IntVar(&cfg.Rounds, "rounds", 3, "number of rounds; the median is reported")
	flags.IntVar(&cfg.EventBytes, "event-bytes", 256, "bytes of each appended event")
	flagvalue.DurationVar(flags, &cfg.Duration, "duration", 3*time.Second, "length of each measurement")
	flagvalue.DurationVar(flags, &cfg.Warmup, "warmup", 500*time.Millisecond, "warm-up time before each measurement")
	return cmd
}
