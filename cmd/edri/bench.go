package main

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
)

func (a *app) benchCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "bench", Short: "Measure a running cluster"}
	a.group(cmd)
	cmd.AddCommand(a.benchAppendCommand(), a.benchReadCommand(), a.benchDeliverCommand(), a.benchKeysCommand(),
		a.benchScheduleCommand(), a.benchWorkflowCommand(), a.benchGatewayCommand())
	return cmd
}

func (a *app) benchAppendCommand() *cobra.Command {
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
		RunE: a.does(func(ctx context.Context, _ []string) error {
			if err := a.prepareBench(&cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Append(ctx, cfg)
			if err != nil {
				return err
			}
			return a.writeReport(report)
		}),
	}
	flags := cmd.Flags()
	flags.IntSliceVar(&cfg.Producers, "producers", []int{1, 64, 256, 1024}, "numbers of producers to measure")
	flags.IntVar(&cfg.EventBytes, "event-bytes", 256, "bytes of each event's data")
	flags.IntVar(&cfg.Rounds, "rounds", 3, "number of rounds; the median is reported")
	durationVar(flags, &cfg.Duration, "duration", 3*time.Second, "length of each measurement")
	durationVar(flags, &cfg.Warmup, "warmup", 500*time.Millisecond, "warm-up time before each measurement")
	flags.StringVar(&cfg.LimitDir, "limit-dir", "", "also measure the disk's highest write rate, by writing to this directory")
	flags.StringSliceVar(&cfg.LimitDirs, "limit-dirs", nil, "like --limit-dir, but three directories, if each node has its own disk")
	cmd.MarkFlagsMutuallyExclusive("limit-dir", "limit-dirs")
	return cmd
}

func (a *app) benchReadCommand() *cobra.Command {
	var cfg bench.ReadConfig
	cmd := &cobra.Command{
		Use:     "read",
		Short:   "Measure how fast a client can read stored events",
		Example: `  edri bench read --limit 1000000`,
		Args:    cobra.NoArgs,
		RunE: a.does(func(ctx context.Context, _ []string) error {
			if err := a.prepareBench(&cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Read(ctx, cfg)
			if err != nil {
				return err
			}
			return a.writeReport(report)
		}),
	}
	flags := cmd.Flags()
	flags.Uint64Var(&cfg.Limit, "limit", 0, "maximum number of events per scan; 0 for all")
	flags.IntVar(&cfg.Rounds, "rounds", 3, "number of scans; the median is reported")
	flags.StringVar(&cfg.Stream, "stream", "", "only this stream")
	flags.StringSliceVar(&cfg.Types, "type", nil, "only these types, separated by commas; may be repeated")
	flags.StringVar(&cfg.Source, "source", "", "only this source")
	flags.BoolVar(&cfg.Reverse, "reverse", false, "newest first")
	return cmd
}

// prepareBench says which cluster is measured, and who is told.
func (a *app) prepareBench(cluster *client.Config, progress *func(string)) (err error) {
	*progress = a.note
	*cluster, err = a.clientConfig(a.timeout, a.logger())
	return err
}

type report interface {
	WriteText(io.Writer) error
	WriteJSON(io.Writer) error
}

func (a *app) writeReport(r report) error {
	if a.output == outputText {
		return wrapWrite(r.WriteText(a.stdout))
	}
	return wrapWrite(r.WriteJSON(a.stdout))
}
