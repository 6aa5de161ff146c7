package bench

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
)

func keysCommand(a *app.App) *cobra.Command {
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
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			if err := prepareBench(a, &cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Keys(ctx, cfg)
			if err != nil {
				return err
			}
			return writeReport(a, report)
		}),
	}
	flags := cmd.Flags()
	flags.IntSliceVar(&cfg.Clients, "clients", []int{1, 64}, "numbers of clients to measure")
	flags.IntVar(&cfg.Keys, "keys", 1000, "number of keys")
	flags.IntVar(&cfg.ValueBytes, "value-bytes", 256, "bytes of each value")
	flags.IntVar(&cfg.Rounds, "rounds", 3, "number of rounds; the median is reported")
	flagvalue.DurationVar(flags, &cfg.Duration, "duration", 3*time.Second, "length of each measurement")
	flagvalue.DurationVar(flags, &cfg.Warmup, "warmup", 500*time.Millisecond, "warm-up time before each measurement")
	return cmd
}
