package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server"
)

// app is one run of the command line: its streams and the flags that every
// command has.
type app struct {
	ctx       context.Context
	lookupEnv func(string) (string, bool)
	stdin     io.Reader
	stdout    io.Writer
	stderr    io.Writer

	// flags are those of the command that runs.
	flags   *pflag.FlagSet
	output  string
	timeout time.Duration
	verbose bool
	// impatient: --timeout was given.
	impatient bool

	// began says that the command line was understood and its command runs.
	began bool
}

// The forms of output.
const (
	outputText  = "text"
	outputJSON  = "json"
	outputJSONL = "jsonl"
)

var outputs = []string{outputText, outputJSON, outputJSONL}

// extraOutput is the annotation that names a command's own output format.
const extraOutput = "output"

const defaultTimeout = 10 * time.Second

// run executes the command line and returns the exit code. ctx ends with a cause
// of errInterrupted when a signal asks for the end.
func run(ctx context.Context, args []string, lookupEnv func(string) (string, bool), stdin io.Reader, stdout, stderr io.Writer) int {
	stdout, flushOut := forPeople(stdout)
	defer flushOut()
	stderr, flushErr := forPeople(stderr)
	defer flushErr()
	stderr = hideSecrets(stderr)
	a := &app{ctx: ctx, lookupEnv: lookupEnv, stdin: stdin, stdout: stdout, stderr: stderr}
	root := a.root()
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	if err != nil && !a.began {
		err = &cli.UsageError{Err: err} // cobra did not understand it
	}
	code := exitCode(ctx, err)
	switch {
	case code == exitOK:
	case code == exitInterrupted:
		fmt.Fprintln(stderr, "edri: interrupted")
	default:
		fmt.Fprintln(stderr, "edri:", errorText(err))
		if code == exitUsage {
			if !a.began && !cmd.HasSubCommands() {
				fmt.Fprintln(stderr, "Usage:", cmd.UseLine())
			}
			fmt.Fprintf(stderr, "Try '%s --help'.\n", cmd.CommandPath())
		}
	}
	return code
}

func (a *app) root() *cobra.Command {
	root := &cobra.Command{
		Use:   "edri",
		Short: "Work with the events, subscriptions, keys, schedules and workflows of an edri cluster",
		Example: `  edri events append --stream order/1 --type order.placed --data '{"total":7}'
  edri events query --stream order/1
  edri events tail --type-prefix order.
  edri subscriptions consume orders
  edri request call --type price.asked --data '{"article":7}'
  edri cluster status --server http://10.0.0.1:7420,http://10.0.0.2:7420`,
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	a.group(root)
	root.SetIn(a.stdin)
	root.SetOut(a.stdout)
	root.SetErr(a.stderr)
	a.addGlobalFlags(root)
	root.AddCommand(
		a.archiveCommand(),
		a.backupCommand(),
		a.benchCommand(),
		a.certsCommand(),
		a.clusterCommand(),
		a.consoleCommand(),
		a.contextCommand(),
		a.eventsCommand(),
		a.gatewayCommand(),
		a.inspectCommand(),
		a.kvCommand(),
		a.linksCommand(),
		a.peopleCommand(),
		a.producersCommand(),
		a.queuesCommand(),
		a.requestCommand(),
		a.restoreCommand(),
		a.retentionCommand(),
		a.rolesCommand(),
		a.scheduleCommand(),
		a.sqlCommand(),
		a.streamsCommand(),
		a.subscriptionsCommand(),
		a.tokensCommand(),
		a.tunnelCommand(),
		a.typesCommand(),
		a.versionCommand(),
		a.whoAmICommand(),
		a.workerCommand(),
		a.workflowCommand(),
	)
	walk(root, addAlias)
	walk(root, func(cmd *cobra.Command) { a.addCompletion(cmd) })
	cli.Finish(root, server.ReadBuild().String())
	return root
}

// addGlobalFlags adds the flags that every command has.
func (a *app) addGlobalFlags(root *cobra.Command) {
	root.SetFlagErrorFunc(flagRefused)
	flags := root.PersistentFlags()
	a.accessFlags(flags)
	flags.StringVarP(&a.output, "output", "o", outputText, "output format: text, json or jsonl")
	durationVar(flags, &a.timeout, "timeout", defaultTimeout, "how long to retry while the cluster is unavailable; commands that run until interrupted retry forever unless you set it")
	flags.BoolVarP(&a.verbose, "verbose", "v", false, "log reconnections to standard error")
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(outputs, cobra.ShellCompDirectiveNoFileComp)) // the flag is there
	_ = root.RegisterFlagCompletionFunc(contextFlag, a.completeContexts)
}

// group makes cmd one that only has other commands: alone it shows its help, and
// an unknown command is a usage error.
func (a *app) group(cmd *cobra.Command) {
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return cli.UnknownCommand(cmd, args[0])
		}
		cmd.SetOut(a.stderr)
		_ = cmd.Help() // the next line returns an error anyway
		return usagef("which command?")
	}
}

// does makes a function the command's. The flags that all commands have are
// checked before.
func (a *app) does(f func(ctx context.Context, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		a.began, a.flags = true, cmd.Flags()
		a.impatient = cmd.Flags().Changed("timeout")
		allowed := slices.Concat(outputs, strings.Fields(cmd.Annotations[extraOutput]))
		if !slices.Contains(allowed, a.output) {
			return usagef("--output %q: must be one of %s", a.output, strings.Join(allowed, ", "))
		}
		if a.timeout <= 0 {
			return usagef("--timeout %s: must be more than 0", event.FormatDays(a.timeout))
		}
		a.warn(doubts(cmd.Flags()))
		return f(cmd.Context(), args)
	}
}

func (a *app) logger() *slog.Logger {
	if !a.verbose {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(a.stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// workerLogger returns the worker's logger, for standard error; --verbose logs more.
func (a *app) workerLogger() *slog.Logger {
	level := slog.LevelInfo
	if a.verbose {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(a.stderr, &slog.HandlerOptions{Level: level}))
}
