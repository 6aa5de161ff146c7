package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/bench"
)

func (a *app) benchGatewayCommand() *cobra.Command {
	var cfg bench.GatewayConfig
	cmd := &cobra.Command{
		Use:   "gateway",
		Short: "Measure the requests and pages of a gateway",
		Long: `Measure the requests and pages of a gateway. Each client waits for its answer before it
asks again. Requests are compared with appends, and pages with plain net/http serving
the same bytes.

The gateway and the handlers run in this process. The events stay in the cluster, and so
do the event types bench.recorded and bench.unrecorded.`,
		Example: `  edri bench gateway
  edri bench gateway --clients 64 --duration 5s`,
		Args: cobra.NoArgs,
		RunE: a.does(func(ctx context.Context, _ []string) error {
			if err := a.prepareBench(&cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Gateway(ctx, cfg)
			if err != nil {
				return err
			}
			return a.writeReport(report)
		}),
	}
	flags := cmd.Flags()
	flags.IntSliceVar(&cfg.Clients, "clients", []int{1, 64}, "numbers of clients to measure")
	flags.IntVar(&cfg.Rounds, "rounds", 3, "number of rounds; the median is reported")
	durationVar(flags, &cfg.Duration, "duration", 3*time.Second, "length of each measurement")
	durationVar(flags, &cfg.Warmup, "warmup", 500*time.Millisecond, "warm-up time before each measurement")
	return cmd
}
