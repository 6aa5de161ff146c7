package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"sync/atomic"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/redact"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/traces"
)

// exitUsage is the exit code for a command line that is not understood; the others
// are server.ExitCode's.
const exitUsage = 2

func main() {
	abortOnCrash()
	if len(os.Args) > 1 && slices.Contains([]string{"run", "dev", "switch"}, os.Args[1]) {
		slackenTimers()
		if os.Getenv("GOGC") == "" {
			paceCollector()
		}
		runtime.GOMAXPROCS(threadsFor(os.Getenv("GOMAXPROCS"), runtime.GOMAXPROCS(0)))
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() { // ends with the process
		cancel(fmt.Errorf("signal: %v", <-signals))
		<-signals
		exit(1) // asked twice: at once
	}()
	exit(run(ctx, os.Args[1:], os.LookupEnv, exit, os.Stdout, os.Stderr))
}

// exit ends the process, and the processes that its workers have started.
func exit(code int) {
	managers.KillProcesses()
	os.Exit(code)
}

// program is one run of the command line.
type program struct {
	lookupEnv func(string) (string, bool)
	exit      func(code int)
	stdout    io.Writer
	stderr    io.Writer
	// notifySocket is where systemd listens, or empty.
	notifySocket string
	// began says that the command line was understood.
	began bool
}

// run executes the command line until ctx ends, and returns the exit code.
func run(ctx context.Context, args []string, lookupEnv func(string) (string, bool), exit func(int), stdout, stderr io.Writer) int {
	p := &program{lookupEnv: lookupEnv, exit: exit, stdout: stdout, stderr: stderr}
	p.notifySocket, _ = lookupEnv(notifyVariable)
	root := p.root()
	root.SetArgs(args)
	err := root.ExecuteContext(ctx)
	if err == nil {
		return 0
	}
	fmt.Fprintln(stderr, "edri-server:", redact.Hide(err.Error()))
	if !p.began || errors.Is(err, errUsage) {
		fmt.Fprintln(stderr, "Try 'edri-server --help', or --help after the command.")
		return exitUsage
	}
	return server.ExitCode(err)
}

var errUsage = errors.New("which command?")

func (p *program) root() *cobra.Command {
	root := &cobra.Command{
		Use:           "edri-server",
		Short:         "A node of an edri cluster",
		SilenceErrors: true,
		SilenceUsage:  true,
		Example: `  edri-server dev
  edri-server run --node-id n1 --data-dir ./n1 --peers n1=127.0.0.1:7421`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return cli.UnknownCommand(cmd, args[0])
			}
			cmd.SetOut(p.stderr)
			_ = cmd.Help() // the next line returns an error anyway
			return errUsage
		},
	}
	root.SetOut(p.stdout)
	root.SetErr(p.stderr)
	root.AddCommand(p.runCommand(), p.devCommand(), p.switchCommand(), p.versionCommand())
	root.SetFlagErrorFunc(cli.FlagError)
	cli.Finish(root, server.ReadBuild().String())
	return root
}

// serve opens the node, says so by opened, and runs it until ctx ends.
func (p *program) serve(ctx context.Context, cfg config.Config, opened func(*server.Server) error) error {
	logger := server.NewLogger(p.stderr, cfg.LogLevel, cfg.LogFormat)
	defer traces.Start("edri-server", logger)()
	var node atomic.Pointer[server.Server]
	defer p.notifySystemd(ctx, &node, logger)()
	s, err := server.New(cfg, server.Options{Logger: logger, Exit: p.exit, Restart: p.restart, Services: p.services(cfg, &node, logger)})
	if err != nil {
		return err
	}
	if err := opened(s); err != nil {
		return errors.Join(err, s.Close())
	}
	node.Store(s)
	return s.Run(ctx)
}
