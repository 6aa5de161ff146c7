package worker

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// Command returns the command `edri worker`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "worker", Short: "Run programs that handle events"}
	a.Group(cmd)
	cmd.AddCommand(runCommand(a))
	return cmd
}

// workerFlags are the flags of worker run.
type workerFlags struct {
	subscription string
	timeout      time.Duration
	tunnels      int
	process      managers.Process
}

func runCommand(a *app.App) *cobra.Command {
	var f workerFlags
	cmd := &cobra.Command{
		Use:   "run --subscription NAME [flags] -- COMMAND [ARGUMENT...]",
		Short: "Run a program that handles the events of a subscription",
		Long: `Run a program as a worker until interrupted, and restart it whenever it exits. The
subscription must exist. The program reads events as lines of JSON from standard input
and writes its results to standard output. Its standard error is logged. See
docs/guides/protocols/worker-protocol.md.`,
		Example: `  edri subscriptions create billing --type order.placed
  edri worker run --subscription billing -- python3 billing.py
  edri worker run --subscription billing --instances 4 --env REGION=north -- ./billing`,
		Args: cobra.ArbitraryArgs,
	}
	flags := cmd.Flags()
	flags.StringVar(&f.subscription, "subscription", "", "the subscription to consume (required)")
	flags.IntVar(&f.process.Instances, "instances", 1, "number of processes")
	flags.IntVar(&f.process.Concurrency, "concurrency", 0, "maximum concurrent events per process; 0 lets the program decide")
	flags.IntVar(&f.tunnels, "tunnels", 1000, "maximum number of tunnels of all processes together, if the program serves tunnels")
	flagvalue.DurationVar(flags, &f.timeout, "event-timeout", managers.DefaultTimeout, "time limit for one event; a process that exceeds it is stopped")
	flags.StringVar(&f.process.Dir, "dir", "", "working directory of the program; default the current one")
	flags.StringArrayVar(&f.process.Env, "env", nil, "NAME=VALUE, added to the environment of the program")
	_ = cmd.MarkFlagDirname("dir") // the flag is there
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		switch {
		case f.subscription == "":
			return cli.Usagef("--subscription is required")
		case len(args) == 0:
			return cli.Usagef("the command is missing: write it after --")
		case f.timeout <= 0:
			return cli.Usagef("--event-timeout %s: must be more than 0", event.FormatDays(f.timeout))
		}
		f.process.Command = args
		return runWorker(ctx, a, f)
	})
	return cmd
}

func runWorker(ctx context.Context, a *app.App, f workerFlags) error {
	c, err := a.ConnectToStay()
	if err != nil {
		return err
	}
	defer c.Close()
	host, _ := os.Hostname() // only a name for people
	m, err := managers.NewProcessWorker(f.subscription, managers.Config{
		Silence:  a.Silence(),
		Existing: true,
		Timeout:  f.timeout,
		Tunnels:  f.tunnels,
		Member:   fmt.Sprintf("edri@%s:%d", host, os.Getpid()),
		Logger:   a.WorkerLogger(),
	}, f.process)
	if err != nil {
		return &cli.UsageError{Err: err}
	}
	if err := m.Run(ctx, c); err != nil {
		return err
	}
	return context.Cause(ctx) // of the interrupt, which is how it ends
}
