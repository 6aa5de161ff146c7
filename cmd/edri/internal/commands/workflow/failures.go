package workflow

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

type unresolvedJSON struct {
	Group      string                 `json:"group"`
	Workflow   string                 `json:"workflow"`
	State      workflows.FailureState `json:"state"`
	Runs       uint64                 `json:"runs"`
	Error      string                 `json:"error"`
	Step       string                 `json:"step,omitempty"`
	Unfinished string                 `json:"unfinished,omitempty"`
	Example    changedJSON            `json:"example"`
	Others     []string               `json:"other_errors,omitempty"`
	Steps      []workflows.FailedStep `json:"steps,omitempty"`
}

func failuresCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "failures [WORKFLOW]",
		Short: "Count unresolved failures by their causes",
		Long: `Count unresolved failures by their causes, the largest group first. A failed run counts
until it is retried, reset or dismissed. A run that ended with unfinished work, such as a
refund that never ran, is also counted. Each group lists the steps at which its runs have
failed. The progress of bulk repairs, and the count of unresolved runs that retention has
deleted, are printed to standard error.`,
		Example: `  edri workflow failures
  edri workflow ls --filter 'failure_group = "5e0c9a41d27b83f6"'`,
		Args: cobra.MaximumNArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			workflow := ""
			if len(args) > 0 {
				workflow = args[0]
			}
			return listUnresolved(ctx, a, workflow)
		}),
	}
}

func listUnresolved(ctx context.Context, a *app.App, workflow string) error {
	var f client.Failures
	err := app.WriteList(ctx, a, 0,
		func(ctx context.Context, c *client.Client) iter.Seq2[client.FailureGroup, error] {
			return func(yield func(client.FailureGroup, error) bool) {
				var err error
				if f, err = explain.ReadFailures(ctx, c, workflow); err != nil {
					yield(client.FailureGroup{}, err)
					return
				}
				for _, g := range f.Groups {
					if !yield(g, nil) {
						return
					}
				}
			}
		},
		fmt.Sprintf("%6s  %-10s  %-16s  %-16s  %-20s  %s", "RUNS", "STATE", "WORKFLOW", "GROUP", "EXAMPLE", "ERROR"),
		func(b []byte, g client.FailureGroup) []byte {
			b = fmt.Appendf(b, "%6d  %-10s  %-16s  %-16s  %-20s  %s", g.Runs, g.State, explain.Printable(g.Workflow), cmp.Or(g.ID, "-"), explain.RunName(g.Example), explain.Printable(gist.Error(g.Error)+unfinishedSuffix(g)))
			for _, text := range f.OtherErrors[g.ID] {
				b = fmt.Appendf(b, "\n%77s %s", "also:", explain.Printable(gist.Error(text)))
			}
			for _, text := range explain.FailedSteps(g, f.Steps[g.ID]) {
				b = fmt.Appendf(b, "\n%77s %s", "at:", explain.Printable(text))
			}
			return b
		},
		func(g client.FailureGroup) any {
			return unresolvedJSON{g.ID, g.Workflow, g.State, g.Runs, g.Error, g.Step, g.Unfinished, changedJSON{ID: g.Example.ID, Number: g.Example.Number}, f.OtherErrors[g.ID], f.Steps[g.ID]}
		},
	)
	if err == nil {
		writeFailureNotes(a, f)
	}
	return err
}

// unfinishedSuffix returns the unfinished work of a group, unless its error says the same.
func unfinishedSuffix(g client.FailureGroup) string {
	if g.Unfinished == "" || g.State == workflows.FailureUnfinished {
		return ""
	}
	return " (unfinished: " + g.Unfinished + ")"
}

// writeFailureNotes counts the runs outside the listed groups, and shows the newest and all running bulk repairs.
func writeFailureNotes(a *app.App, f client.Failures) {
	var all, listed uint64
	for _, n := range f.Counts {
		all += n.Runs
	}
	for _, g := range f.Groups {
		listed += g.Runs
	}
	if all > listed {
		fmt.Fprintln(a.Stderr, plural.Count(all-listed, "more run is", "more runs are"), "in smaller groups")
	}
	for _, n := range f.Forgotten {
		w := explain.ForgottenWarning(n)
		a.WarnOperator(w.Text + "; check their work, then: " + w.Command)
	}
	if !f.Complete {
		a.WarnOperator("the counts may be too low: the leader has not counted all runs")
	}
	for i, p := range f.Repairs {
		if i == 0 || p.State == workflows.BulkRunning {
			fmt.Fprintln(a.Stderr, explain.Printable(fmt.Sprintf("bulk repair %d of %s, by %s: %s", p.Number, p.Workflow, p.StartedBy, explain.BulkText(p))))
		}
	}
}

func dismissCommand(a *app.App) *cobra.Command {
	return changeCommand(a, change{
		use: "dismiss RUN", short: "Mark a failed run as needing no repair", reason: "note", done: "is dismissed",
		about: `The run keeps its status, but 'edri workflow failures' no longer counts it. If you later
retry or reset the run, you must accept that you overrule a dismissal. This risk is named
"decided". The command names any work that the run has left unfinished, such as a refund.`,
		example: `  edri workflow dismiss order-7 --note 'refunded by hand'`,
		do: func(ctx context.Context, c *client.Client, run client.RunID, note string) (string, error) {
			done, err := dismissRun(ctx, c, run, note)
			if done == "" || a.Output == output.Text {
				return done, err
			}
			a.WarnOperator("the run " + done) // Scripts compare the field done of the other formats.
			return "", nil
		},
		needless: explain.NeedsNoDismissal, already: explain.AlreadyDismissed, warnings: unreadSignalWarnings,
	})
}

// dismissRun dismisses a run. If the run has left work undone, it returns a text that says so.
func dismissRun(ctx context.Context, c *client.Client, run client.RunID, note string) (string, error) {
	if err := c.DismissRun(ctx, run, note); err != nil {
		return "", withEarlierFailure(ctx, c, run, err)
	}
	r, _ := c.Run(ctx, run, client.Linearizable) // The change has succeeded, and the user may have no permission to read the run.
	if len(r.Unfinished) == 0 {
		return "", nil
	}
	left := make([]string, len(r.Unfinished))
	for i, u := range r.Unfinished {
		left[i] = explain.Printable(u.String())
	}
	return "is dismissed, although " + strings.Join(left, "; "), nil
}

// withEarlierFailure adds a hint to a refused dismissal if an earlier run with the same id is unresolved, as after a
// reset. An id without a number refers only to the newest run.
func withEarlierFailure(ctx context.Context, c *client.Client, run client.RunID, refusal error) error {
	if run.Number != 0 || event.CodeOf(refusal) != event.CodeCheckFailed {
		return refusal
	}
	filter := fmt.Sprintf("id = %q and unresolved = true", run.ID)
	for earlier, err := range c.ListRuns(ctx, filter, client.ListOptions{Consistency: client.Linearizable}) {
		if err != nil {
			break // The user may have no permission to list runs.
		}
		if explain.NeedsNoDismissal(earlier) == "" {
			command := shell.Edri("workflow dismiss", fmt.Sprintf("%s/%d", earlier.ID, earlier.Number))
			return fmt.Errorf("%w; an earlier run with this id is still listed as a failure; to dismiss that run: %s", refusal, command.String())
		}
	}
	return refusal
}

func retryAllCommand(a *app.App) *cobra.Command {
	return bulkCommand(a, "retry-all", "Retry the unresolved failures of a workflow", workflows.BulkRepair{})
}

func dismissAllCommand(a *app.App) *cobra.Command {
	return bulkCommand(a, "dismiss-all", "Dismiss the failed runs of a workflow", workflows.BulkRepair{Dismiss: true})
}

func bulkCommand(a *app.App, name, short string, b workflows.BulkRepair) *cobra.Command {
	var note string
	var detach, dryRun bool
	cmd := &cobra.Command{
		Use:   name + " WORKFLOW",
		Short: short,
		Long: short + `.

The operation runs inside the cluster with your permissions, so it continues even if you
interrupt the command. The cluster handles each run once, and ignores runs that fail
later. The command prints the progress, and fails if any run could not be handled.

With --dry-run, the command only shows what it would do. It also prints a cut-off. Pass
that to --cutoff, to leave out the runs that have failed since you looked.`,
		Example: "  edri workflow " + name + " fulfil --dry-run\n  edri workflow " + name + " fulfil --group 5e0c9a41d27b83f6",
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			b.Workflow = args[0]
			c, err := a.Connect(a.Timeout)
			if err != nil {
				return err
			}
			defer c.Close()
			if dryRun {
				return previewBulk(ctx, a, c, b, note)
			}
			if b.Dismiss {
				warnOfUnfinished(ctx, a, c, b)
			}
			n, err := c.StartBulkRepair(ctx, b, note)
			if err != nil {
				return err
			}
			return followBulk(ctx, a, c, b.Workflow, n, detach)
		}),
	}
	flagvalue.SelectVar(cmd.Flags(), &b.Group, "group", "only the runs of this group from 'edri workflow failures'")
	cmd.Flags().StringVar(&note, "note", "", "reason to record with each run")
	cmd.Flags().BoolVar(&detach, "detach", false, "do not wait for the end")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would be done")
	cmd.Flags().Var(cutoffFlag{&b.Cutoff}, "cutoff", "leave out the runs that have failed after this cut-off from --dry-run, or after this time, such as 2026-05-04T14:30:00Z")
	if !b.Dismiss {
		cmd.Long += riskHelp
		acceptVar(cmd, &b.Accept)
	}
	return cmd
}

func followBulk(ctx context.Context, a *app.App, c *client.Client, workflow string, number uint64, detach bool) error {
	fmt.Fprintf(a.Stderr, "bulk repair %d has begun; to stop it: %s\n", number, shell.Edri("workflow stop-repair", workflow, fmt.Sprint(number)).String())
	told := time.Now()
	var last workflows.BulkProgress
	p, err := explain.FollowBulk(ctx, c, workflow, number, func(p workflows.BulkProgress) bool {
		if time.Since(told) >= time.Second && p != last {
			told, last = time.Now(), p
			fmt.Fprintln(a.Stderr, explain.BulkText(p))
		}
		return !detach
	})
	if err != nil {
		return fmt.Errorf("follow the repair, which goes on: %w", err)
	}
	if a.Output != output.Text {
		err = a.WriteJSON(p)
	} else {
		_, err = fmt.Fprintln(a.Stdout, explain.Printable(explain.BulkText(p)))
	}
	writeSkipped(ctx, a, c, p)
	switch {
	case err != nil || detach || p.State == workflows.BulkFinished && p.Refused == 0:
		return err
	case p.Skipped.Risks() != 0:
		again := p.BulkRepair
		again.Accept |= p.Skipped.Risks()
		return fmt.Errorf("runs are left; if that is right for all of them: %s", explain.BulkCommand(again, ""))
	case p.RefusedID != "":
		return fmt.Errorf("runs are left; to see why: %s", shell.Edri("workflow show", p.RefusedID).String())
	}
	return fmt.Errorf("runs are left: %s", shell.Edri("workflow failures", workflow).String())
}

func stopRepairCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "stop-repair WORKFLOW NUMBER",
		Short:   "Stop a retry-all or dismiss-all",
		Long:    "Stop a bulk repair that 'edri workflow retry-all' or 'edri workflow dismiss-all' has started.\nThe repair may still change up to 128 workflow runs before it stops.",
		Example: `  edri workflow stop-repair fulfil 1207`,
		Args:    cobra.ExactArgs(2),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			number, err := strconv.ParseUint(args[1], 10, 64)
			if err != nil {
				return cli.Usagef("NUMBER %q: give the number that 'edri workflow failures' prints", args[1])
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error { return c.StopBulkRepair(ctx, args[0], number) })
		}),
	}
}
