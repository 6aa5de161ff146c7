package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/bench"
)

func (a *app) benchKeysCommand() *cobra.Command {
	var cfg bench.KeysConfig
	cmd := &cobra.Command{
		Use:   "kv",
		Short: "Measure linearizable reads and durable writes of keys",
		Long: `Measure linearizable reads and durable writes of keys, in separate measurements. Each
client waits for its answer before it asks again. The command creates the bucket
edri-bench and deletes it afterwards. The bucket's events stay in the history.`,
		Example: `  edri bench kv
  edri bench kv --clients 1,64,256 --duration 5s`,
		Args: cobra.NoArgs,
		RunE: a.does(func(ctx context.Context, _ []string) error {
			if err := a.prepareBench(&cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Keys(ctx, cfg)
			if err != nil {
				return err
			}
			return a.writeReport(report)
		}),
	}
	flags := cmd.Flags()
	flags.IntSliceVar(&cfg.Clients, "clients", []int{1, 64}, "numbers of clients to measure")
	flags.IntVar(&cfg.Keys, "keys", 1000, "number of keys")
	flags.IntVar(&cfg.ValueBytes, "value-bytes", 256, "bytes of each value")
	flags.IntVar(&cfg.Rounds, "rounds", 3, "number of rounds; the median is reported")
	durationVar(flags, &cfg.Duration, "duration", 3*time.Second, "length of each measurement")
	durationVar(flags, &cfg.Warmup, "warmup", 500*time.Millisecond, "warm-up time before each measurement")
	return cmd
}
