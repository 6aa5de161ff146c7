package bench

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
)

func deliverCommand(a *app.App) *cobra.Command {
	var cfg bench.DeliverConfig
	cmd := &cobra.Command{
		Use:   "deliver",
		Short: "Measure deliveries and compare them with appends",
		Long: `Measure three things:
  - acknowledged deliveries per second while a member with N credits drains a backlog,
    compared with the appends of N producers
  - the time from an acknowledged append to the call of its handler
  - the duration of a request, compared with that of a commit

The events stay in the history. The subscriptions are deleted.`,
		Example: `  edri bench deliver
  edri bench deliver --credits 64,256 --duration 5s --output json`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			if err := prepareBench(a, &cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Deliver(ctx, cfg)
			if err != nil {
				return err
			}
			return writeReport(a, report)
		}),
	}
	flags := cmd.Flags()
	flags.IntSliceVar(&cfg.Credits, "credits", []int{1, 64, 256}, "numbers of credits (deliveries in flight) to measure")
	flags.IntVar(&cfg.EventBytes, "event-bytes", 256, "bytes of each event's data")
	flags.IntVar(&cfg.HandlerAppends, "handler-appends", 0, "events that the handler appends with each acknowledgement")
	flags.IntVar(&cfg.Rounds, "rounds", 1, "number of rounds; the median is reported")
	flagvalue.DurationVar(flags, &cfg.Duration, "duration", 20*time.Second, "maximum time to drain a backlog")
	flagvalue.DurationVar(flags, &cfg.AppendDuration, "append-duration", 5*time.Second, "length of each measurement of appends and requests")
	flagvalue.DurationVar(flags, &cfg.Warmup, "warmup", 500*time.Millisecond, "warm-up time before each measurement of appends and requests")
	flags.IntVar(&cfg.MaxBacklog, "max-backlog", 500_000, "maximum number of events in a backlog")
	flags.IntVar(&cfg.LiveRate, "live-rate", 1000, "events per second while delivery latency is measured")
	flagvalue.DurationVar(flags, &cfg.LiveDuration, "live-duration", 5*time.Second, "how long to measure delivery latency")
	return cmd
}
