package app

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/priorwrites"
)

// App is one run of the command line: its streams and the flags that every
// command has.
type App struct {
	// Ctx ends when the user interrupts the program.
	Ctx       context.Context
	LookupEnv func(string) (string, bool)
	Stdin     io.Reader
	Stdout    io.Writer
	Stderr    io.Writer

	// Flags are the flags of the running command.
	Flags *pflag.FlagSet
	// Output, Timeout and Verbose are the values of the global flags.
	Output  string
	Timeout time.Duration
	Verbose bool
	silence []string
	// FailOnWarning is the flag that AddFailOnWarning adds.
	FailOnWarning bool
	// stop ends the context of the running command. It is nil without FailOnWarning.
	stop context.CancelCauseFunc
	// TimeoutGiven is false if Timeout is only the default.
	TimeoutGiven bool

	// Began says that the command line was understood and its command runs.
	Began bool
}

var outputs = []string{output.Text, output.JSON, output.JSONL}

// ExtraOutput is the annotation that names a command's own output format.
const ExtraOutput = "output"

// DefaultTimeout is the default of --timeout.
const DefaultTimeout = 10 * time.Second

// AddGlobalFlags adds the flags that every command has.
func (a *App) AddGlobalFlags(root *cobra.Command) {
	root.SetFlagErrorFunc(flagvalue.Refused)
	flags := root.PersistentFlags()
	a.accessFlags(flags)
	flags.StringVarP(&a.Output, "output", "o", output.Text, "output format: text, json or jsonl")
	flagvalue.DurationVar(flags, &a.Timeout, "timeout", DefaultTimeout, "how long to retry while the cluster is unavailable; commands that run until interrupted retry forever unless you set it")
	flags.BoolVarP(&a.Verbose, "verbose", "v", false, "log reconnections to standard error")
	flags.StringSliceVar(&a.silence, "silence", nil, "hide the warnings with these `codes`, separated by commas")
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(outputs, cobra.ShellCompDirectiveNoFileComp)) // the flag is there
	_ = root.RegisterFlagCompletionFunc(contextFlag, a.CompleteContexts)
}

// Group makes cmd a group of subcommands. Without a subcommand it shows its help, and
// an unknown command is a usage error.
func (a *App) Group(cmd *cobra.Command) {
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return cli.UnknownCommand(cmd, args[0])
		}
		cmd.SetOut(a.Stderr)
		_ = cmd.Help() // the next line returns an error anyway
		return cli.Usagef("which command?")
	}
}

// Action returns a RunE function for cobra that checks the global flags and then calls f.
func (a *App) Action(f func(ctx context.Context, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		a.Began, a.Flags = true, cmd.Flags()
		a.TimeoutGiven = cmd.Flags().Changed("timeout")
		allowed := slices.Concat(outputs, strings.Fields(cmd.Annotations[ExtraOutput]))
		if !slices.Contains(allowed, a.Output) {
			return cli.Usagef("--output %q: must be one of %s", a.Output, strings.Join(allowed, ", "))
		}
		if a.Timeout <= 0 {
			return cli.Usagef("--timeout %s: must be more than 0", event.FormatDays(a.Timeout))
		}
		ctx := cmd.Context()
		if flagvalue.HasAutoConsistency(cmd.Flags()) {
			ctx = priorwrites.Assume(ctx)
		}
		return a.failAtWarning(ctx, func(ctx context.Context) error {
			if err := flagvalue.CheckSelection(cmd.Flags()); err != nil {
				return err
			}
			if err := Warned(ctx); err != nil {
				return err
			}
			return f(ctx, args)
		})
	}
}

// Logger returns a logger that writes to standard error with --verbose, and discards everything without it.
func (a *App) Logger() *slog.Logger {
	if !a.Verbose {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(a.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// WorkerLogger returns the worker's logger, for standard error; --verbose logs more.
func (a *App) WorkerLogger() *slog.Logger {
	level := slog.LevelInfo
	if a.Verbose {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(a.Stderr, &slog.HandlerOptions{Level: level}))
}
