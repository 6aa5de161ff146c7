package bench

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
)

// Command returns the command `edri bench`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "bench", Short: "Measure a running cluster"}
	a.Group(cmd)
	cmd.AddCommand(appendCommand(a), readCommand(a), deliverCommand(a), keysCommand(a),
		scheduleCommand(a), workflowCommand(a), gatewayCommand(a))
	return cmd
}

func appendCommand(a *app.App) *cobra.Command {
	var cfg bench.AppendConfig
	cmd := &cobra.Command{
		Use:   "append",
		Short: "Measure durable appends and compare them with the disk's limit",
		Long: `Measure how fast the cluster appends events and syncs them to disk. Each producer waits
until its append is confirmed before it sends the next event. The events stay in the
history.

With --limit-dir, the command also measures the highest write rate that the disk allows,
for comparison. Set the flag to a directory on the same file system as the nodes' data
directories.`,
		Example: `  edri bench append --limit-dir ./data
  edri bench append --producers 64,256 --duration 5s`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			if err := prepareBench(a, &cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Append(ctx, cfg)
			if err != nil {
				return err
			}
			return writeReport(a, report)
		}),
	}
	flags := cmd.Flags()
	flags.IntSliceVar(&cfg.Producers, "producers", []int{1, 64, 256, 1024}, "numbers of producers to measure")
	flags.IntVar(&cfg.EventBytes, "event-bytes", 256, "bytes of each event's data")
	flags.IntVar(&cfg.Rounds, "rounds", 3, "number of rounds; the median is reported")
	flagvalue.DurationVar(flags, &cfg.Duration, "duration", 3*time.Second, "length of each measurement")
	flagvalue.DurationVar(flags, &cfg.Warmup, "warmup", 500*time.Millisecond, "warm-up time before each measurement")
	flags.StringVar(&cfg.LimitDir, "limit-dir", "", "also measure the disk's highest write rate, by writing to this directory")
	flags.StringSliceVar(&cfg.LimitDirs, "limit-dirs", nil, "like --limit-dir, but three directories, if each node has its own disk")
	cmd.MarkFlagsMutuallyExclusive("limit-dir", "limit-dirs")
	return cmd
}

func readCommand(a *app.App) *cobra.Command {
	var cfg bench.ReadConfig
	cmd := &cobra.Command{
		Use:     "read",
		Short:   "Measure how fast a client can read stored events",
		Example: `  edri bench read --limit 1000000`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			if err := prepareBench(a, &cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Read(ctx, cfg)
			if err != nil {
				return err
			}
			return writeReport(a, report)
		}),
	}
	flags := cmd.Flags()
	flags.Uint64Var(&cfg.Limit, "limit", 0, "maximum number of events per scan; 0 for all")
	flags.IntVar(&cfg.Rounds, "rounds", 3, "number of scans; the median is reported")
	flagvalue.SelectVar(flags, &cfg.Stream, "stream", "only this stream")
	flags.StringSliceVar(&cfg.Types, "type", nil, "only these types, separated by commas; may be repeated")
	flagvalue.SelectVar(flags, &cfg.Source, "source", "only this source")
	flags.BoolVar(&cfg.Reverse, "reverse", false, "newest first")
	return cmd
}

// prepareBench says which cluster is measured, and who is told.
func prepareBench(a *app.App, cluster *client.Config, progress *func(string)) (err error) {
	*progress = a.Note
	*cluster, err = a.ClientConfig(a.Timeout, a.Logger())
	return err
}

type report interface {
	WriteText(io.Writer) error
	WriteJSON(io.Writer) error
}

func writeReport(a *app.App, r report) error {
	if a.Output == output.Text {
		return output.WrapWrite(r.WriteText(a.Stdout))
	}
	return output.WrapWrite(r.WriteJSON(a.Stdout))
}
