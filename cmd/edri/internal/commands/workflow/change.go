package workflow

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// change is a command that changes one run, or all that match a filter.
type change struct {
	use, short, example string
	about               string // a paragraph that adds to short
	// args are the arguments behind RUN.
	args int
	// reason names the flag for why; empty: none.
	reason string
	done   string // "is paused"
	flags  func(*cobra.Command)
	// prepare reads the flags and args, before anything is changed.
	prepare func(args []string) error
	// do changes a run. It returns another text than done, or none.
	do func(ctx context.Context, c *client.Client, run client.RunID, reason string) (string, error)
	// needless returns why a run that refused the change does not need it, or "". It may be nil.
	needless func(client.Run) string
	// already returns why the change would have no effect on a run that matches a filter, or "". It may be nil.
	already func(client.Run) string
	// warnings is called after the change of a single run, with the run as it was before. It may be nil.
	warnings func(ctx context.Context, c *client.Client, before client.Run) []string
}

const batchHelp = `

With --filter, the command applies to all matching runs and prints a result for each.
It skips runs that no longer need the change. After an interruption, run the command again
with --cursor to continue where it stopped. Without --cursor, the command starts from the
beginning, and may signal or reset a run twice. With --cutoff, it leaves out the runs that
have started, ended, been paused or begun to fail after that time.

`

func changeCommand(a *app.App, ch change) *cobra.Command {
	var reason string
	var b batchFlags
	var cutoff batchCutoff
	behind := strings.TrimPrefix(ch.use, strings.Fields(ch.use)[0]+" RUN")
	cmd := &cobra.Command{
		Use:     strings.Replace(ch.use, "RUN", "{RUN | --filter FILTER}", 1),
		Short:   ch.short,
		Long:    ch.short + "." + strings.TrimRight("\n\n"+ch.about, "\n") + batchHelp + explain.FilterHelp,
		Example: ch.example,
	}
	flags := cmd.Flags()
	if ch.reason != "" {
		flags.StringVar(&reason, ch.reason, "", "reason to record with the change")
	}
	flagvalue.SelectVar(flags, &b.filter, "filter", "all runs that match, instead of RUN")
	flags.StringVar(&b.cursor, "cursor", "", "resume at this cursor from an earlier command with the same filter")
	flags.Var(cutoffFlag{&cutoff.limit}, "cutoff", "with --filter: leave out the runs that have changed after this time, such as 2026-05-04T14:30:00Z")
	flags.IntVar(&b.concurrency, "concurrency", 16, "with --filter: how many runs at a time, up to 256")
	if ch.flags != nil {
		ch.flags(cmd)
	}
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		want := ch.args + 1
		if b.filter != "" {
			want--
		}
		if len(args) != want {
			return cli.Usagef("give RUN%s, or --filter instead of RUN", behind)
		}
		if ch.prepare != nil {
			if err := ch.prepare(args[len(args)-ch.args:]); err != nil {
				return err
			}
		}
		if b.filter != "" {
			cutoff.finds = flags.Changed("dry-run")
			err := changeAll(ctx, a, b, func(ctx context.Context, c *client.Client, run client.RunID) (done string, err error) {
				err = cutoff.check(ctx, c, run)
				if err == nil {
					err = explain.SkipIfDone(ctx, c, run, ch.already)
				}
				if err == nil {
					done, err = ch.do(ctx, c, run, reason)
				}
				return cmp.Or(done, ch.done), explain.SkipIfNeedless(ctx, c, run, err, ch.needless)
			})
			if cutoff.finds && cutoff.latest.Stamp != 0 {
				fmt.Fprintf(a.Stderr, "to change only these runs, add --cutoff %s\n", cutoff.latest)
			}
			return err
		}
		if flags.Changed("cutoff") {
			return cli.Usagef("--cutoff needs --filter")
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			run, err := runAt(ctx, c, args[0])
			if err != nil {
				return err
			}
			var before client.Run
			if ch.warnings != nil {
				before, _ = c.Run(ctx, run, client.Linearizable) // A user who may not read the run gets no warnings.
			}
			done, err := ch.do(ctx, c, run, reason)
			if err != nil {
				return err
			}
			if before.ID != "" {
				a.WarnOperator(ch.warnings(ctx, c, before)...)
			}
			return writeRunChanged(a, run, cmp.Or(done, ch.done))
		})
	})
	return cmd
}

// simple is a change that has nothing but a reason.
func simple(f func(*client.Client, context.Context, client.RunID, string) error) func(context.Context, *client.Client, client.RunID, string) (string, error) {
	return func(ctx context.Context, c *client.Client, run client.RunID, reason string) (string, error) {
		return "", f(c, ctx, run, reason)
	}
}

func cancelCommand(a *app.App) *cobra.Command {
	return changeCommand(a, change{
		use: "cancel RUN", short: "Ask a run to clean up and end", reason: "reason", done: "was asked to end",
		about: `In the workflow's code, the calls that are currently waiting fail with the error
"edri.canceled". The code then decides how and when to end the run. A paused run sees the
cancellation when it is resumed. A run that still waits for its --delay ends at once. To
end any run at once, use 'edri workflow terminate'.`,
		example: `  edri workflow cancel order-7 --reason 'the customer called'
  edri workflow cancel --filter 'type = "fulfil" and customer = "c-1" and status = "running"'`,
		do: func(ctx context.Context, c *client.Client, run client.RunID, reason string) (string, error) {
			resume, err := explain.Cancel(ctx, c, run, reason)
			if resume == "" {
				return "", err
			}
			stays := "was asked to end, but stays paused; to let it clean up and end: " + explain.Printable(resume)
			if a.Output == output.Text {
				return stays, nil
			}
			a.WarnOperator("the run " + stays) // Scripts compare the field done of the other formats.
			return "", nil
		},
	})
}

func terminateCommand(a *app.App) *cobra.Command {
	return changeCommand(a, change{
		use: "terminate RUN", short: "End a run at once, without letting it clean up", reason: "reason", done: "is terminated",
		example: `  edri workflow terminate order-7 --reason 'does not end'`,
		do:      simple((*client.Client).TerminateRun),
	})
}

func pauseCommand(a *app.App) *cobra.Command {
	return changeCommand(a, change{
		use: "pause RUN", short: "Pause a run", reason: "note", done: "is paused",
		about: `Running steps finish and their results are recorded. No new step starts. Signals,
updates and timers wait until the run is resumed.`,
		example: `  edri workflow pause order-7 --note 'until the stock is counted'`,
		do:      simple((*client.Client).PauseRun),
		already: explain.AlreadyPaused,
	})
}

func resumeCommand(a *app.App) *cobra.Command {
	return changeCommand(a, change{
		use: "resume RUN", short: "Resume a paused run", reason: "note", done: "goes on",
		about: `If the run was paused because a step had used all its attempts, that step is retried. A
step that is limited to one attempt (an at-most-once step) is not retried if it may
already have taken effect. For such a step, use 'edri workflow retry --repeat' or
'edri workflow complete' instead.`,
		example: `  edri workflow resume --filter 'paused = true and type = "fulfil"'`,
		do:      simple((*client.Client).ResumeRun),
		already: explain.NotPaused,
	})
}

func removeCommand(a *app.App) *cobra.Command {
	return changeCommand(a, change{
		use: "rm RUN", short: "Delete a run that has ended", done: "is forgotten", warnings: deletionWarnings,
		example: `  edri workflow rm --filter 'status = "completed" and ended < "2026-01-01"'`,
		do: func(ctx context.Context, c *client.Client, run client.RunID, _ string) (string, error) {
			return "", c.DeleteRun(ctx, run)
		},
	})
}

func signalCommand(a *app.App) *cobra.Command {
	var input string
	var s workflows.Signal
	return changeCommand(a, change{
		use: "signal RUN NAME", short: "Send a signal to a run", args: 1, done: "has the signal",
		example: `  edri workflow signal order-7 approved --input '"desk 1"'`,
		flags: func(cmd *cobra.Command) {
			cmd.Flags().StringVar(&input, "input", "", "input: JSON, @FILE, or - for standard input")
		},
		prepare: func(args []string) (err error) {
			s.Name = args[0]
			s.Input, err = payload.JSONFrom(a, "input", input)
			return err
		},
		do: func(ctx context.Context, c *client.Client, run client.RunID, _ string) (string, error) {
			return "", c.SignalRun(ctx, run, s)
		},
	})
}

func resetCommand(a *app.App) *cobra.Command {
	var to client.Reset
	repeats := &repairer{app: a, implied: workflows.RiskRepeat, meaning: explain.ResetMakesIDs}
	return changeCommand(a, change{
		use: "reset RUN", reason: "reason", done: "is reset",
		about: `If the run is still open, it is terminated. A new run with the same id keeps the history
up to the chosen point. Steps that had not finished at that point run again with new
idempotency keys (effect ids). A step that is limited to one attempt (an at-most-once
step) runs again only if you name it in --repeat. The command lists the steps that will
run again. The run's attributes return to the values that they had at the chosen point.
Signals that arrived after the chosen point are delivered again, but updates are not.

A reset is meant to repeat work, so you do not have to pass the risk "repeat" (see below)
to --accept. If the run has already executed a compensation, such as a refund, its
finished steps may have been undone. If the new run would keep the result of such a step,
you must accept the risk "undone" with --accept.` + riskHelp,
		short: "Restart a run from a point in its history",
		example: `  edri workflow reset order-7 --step charge --reason 'was charged from the wrong account'
  edri workflow reset order-7 --revision 12 --drop-signals`,
		flags: func(cmd *cobra.Command) {
			flags := cmd.Flags()
			flags.StringVar(&to.Step, "step", "", "keep the history before the first attempt of this step")
			flags.Uint64Var(&to.Seq, "seq", 0, "like --step, but with the step's number from 'edri workflow show'")
			flags.Uint64Var((*uint64)(&to.Revision), "revision", 0, "keep the history up to and including this revision")
			flags.BoolVar(&to.DropSignals, "drop-signals", false, "do not deliver later signals again")
			flags.StringArrayVar(&to.Repeat, "repeat", nil, "run this at-most-once step again, although it may have taken effect")
			repeats.register(cmd)
			cmd.MarkFlagsMutuallyExclusive("step", "seq", "revision")
			cmd.MarkFlagsOneRequired("step", "seq", "revision")
		},
		do: func(ctx context.Context, c *client.Client, run client.RunID, reason string) (string, error) {
			point := to
			point.Reason, point.Strict = reason, repeats.strict
			return repeats.repair(run, repair{
				preview: func(accept workflows.Risks) (client.RepairPreview, error) {
					point.Accept = accept
					return c.PreviewReset(ctx, run, point)
				},
				do: func(accept workflows.Risks) (client.RunID, error) {
					point.Accept = accept
					return c.ResetRun(ctx, run, point)
				},
			})
		},
		needless: explain.Replaced,
	})
}
