package bench

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
)

func gatewayCommand(a *app.App) *cobra.Command {
	var cfg bench.GatewayConfig
	var isCrowd bool
	cmd := &cobra.Command{
		Use:   "gateway",
		Short: "Measure typed appends, requests, pages and event streams",
		Long: `Measure each operation on the left, and compare it with the baseline on the right:

  appends of a registered type     appends of an unregistered type
  calls                            appends
  unrecorded calls, HTTP requests  calls
  cached pages, static files       net/http with the same bytes
  one event to many SSE clients    a loop that writes to as many sockets

The report also gives the memory used for idle server-sent events (SSE) clients. The
gateway and the handlers run in this process, and the SSE clients run in a second process.
Both processes need a file descriptor for each SSE client. The benchmark leaves its events
in the cluster, and a set of event types named "edri-bench".`,
		Example: `  edri bench gateway
  edri bench gateway --clients 64 --duration 5s --sse-clients 0`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			if isCrowd {
				return bench.SSEClients(ctx, a.Stdin, a.Stdout)
			}
			self, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find this program: %w", err)
			}
			cfg.SSECommand = []string{self, "bench", "gateway", "--as-sse-clients"}
			if err := prepareBench(a, &cfg.Cluster, &cfg.Progress); err != nil {
				return err
			}
			report, err := bench.Gateway(ctx, cfg)
			if err != nil {
				return err
			}
			return writeReport(a, report)
		}),
	}
	flags := cmd.Flags()
	flags.IntSliceVar(&cfg.Clients, "clients", []int{1, 64, 256}, "numbers of clients to measure")
	flags.IntVar(&cfg.SSEClients, "sse-clients", 10_000, "number of clients that follow one event stream; 0 skips this part")
	flags.BoolVar(&isCrowd, "as-sse-clients", false, "run as the second process")
	_ = flags.MarkHidden("as-sse-clients") // the flag exists
	flags.IntVar(&cfg.Rounds, "rounds", 3, "number of rounds; the median is reported")
	flagvalue.DurationVar(flags, &cfg.Duration, "duration", 3*time.Second, "length of each measurement")
	flagvalue.DurationVar(flags, &cfg.Warmup, "warmup", 500*time.Millisecond, "warm-up time before each measurement")
	return cmd
}
