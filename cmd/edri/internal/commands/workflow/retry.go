package workflow

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

func retryCommand(a *app.App) *cobra.Command {
	var with client.RunRetry
	var results []string
	var now bool
	var seq uint64
	var changed answerFlags
	repeats := &repairer{app: a, meaning: explain.RetryKeepsIDs}
	return changeCommand(a, change{
		use: "retry RUN", short: "Retry the failed steps of a run", reason: "note", done: "tries again",
		about: `The run continues as if the step, request or child workflow had never failed and were
still in progress. If the run has already ended as failed, it keeps that status, and a new
run with the same id continues its work. Child workflows, timers and waits continue, and
idempotency keys (effect ids) stay the same. If a run was canceled or has timed out, and its
last compensation has failed, only that compensation runs again.

If an at-most-once step may already have taken effect, give --repeat to run it again, or
--result to supply its result yourself. You must also give --repeat for steps that cleaned
up after the failure, and for a child workflow whose parent has continued without it. If
the workflow reacted to the failure with other work, such as compensation, the run can
only start over. To let the run start over, accept the risk "repeat" with --accept. To
repeat only a part of the run, with new idempotency keys, use 'edri workflow reset'.

If a deploy has changed an unfinished call, --same-work and --other-work answer for all
runs of the workflow, as 'edri workflow answer' does.

With --now, steps that wait for their next attempt are retried immediately.` + riskHelp,
		example: `  edri workflow retry order-7 --note 'the bank is back'
  edri workflow retry order-7 --result 'wire="receipt 4711"'
  edri workflow retry --filter 'status = "failed" and ended > "1d"' --step charge
  edri workflow retry --filter 'failing = true' --now`,
		flags: func(cmd *cobra.Command) {
			flags := cmd.Flags()
			flags.StringVar(&with.Step, "step", "", "for a failed run: retry only the steps with this name")
			flags.StringArrayVar(&with.Repeat, "repeat", nil, "run this step or child again, although it may have taken effect")
			flags.StringArrayVar(&results, "result", nil, "NAME=JSON: use this result for the named step or child workflow, instead of running it again")
			repeats.register(cmd)
			changed.register(cmd)
			flags.BoolVar(&now, "now", false, "retry failing steps immediately, without waiting for their backoff delay")
			flags.Uint64Var(&seq, "seq", 0, "with --now: only the step with this number from 'edri workflow show'")
			for _, other := range []string{"step", "note", "repeat", "result", "dry-run", "accept", "strict"} {
				cmd.MarkFlagsMutuallyExclusive("now", other)
			}
			for _, other := range []string{"now", "dry-run", "filter"} {
				cmd.MarkFlagsMutuallyExclusive("same-work", other)
				cmd.MarkFlagsMutuallyExclusive("other-work", other)
			}
		},
		prepare: func([]string) (err error) {
			if seq != 0 && !now {
				return cli.Usagef("--seq needs --now")
			}
			with.Results, err = parseResults(results)
			return err
		},
		do: func(ctx context.Context, c *client.Client, run client.RunID, note string) (string, error) {
			if now {
				return "", c.RetryStep(ctx, run, seq)
			}
			with := with
			with.Note = note
			retry := func() (string, error) { return retryRun(ctx, c, run, with, repeats) }
			if answers := changed.answers(); len(answers) > 0 {
				return retryWithAnswers(ctx, a, c, run, answers, retry)
			}
			return retry()
		},
		needless: func(r client.Run) string {
			if now {
				return "no step waits for its next attempt"
			}
			return explain.NeedsNoRetry(r)
		},
	})
}

func parseResults(flags []string) (map[string]string, error) {
	results := map[string]string{}
	for _, flag := range flags {
		name, result, ok := strings.Cut(flag, "=")
		if !ok {
			return nil, cli.Usagef("--result %q: give NAME=JSON; the result of a step that returns nothing is null", flag)
		}
		results[name] = result
	}
	return results, nil
}

func retryRun(ctx context.Context, c *client.Client, run client.RunID, with client.RunRetry, repeats *repairer) (string, error) {
	r, err := c.Run(ctx, run, client.Linearizable)
	if err != nil {
		return "", err
	}
	with.Strict = repeats.strict
	return repeats.repair(r.RunID, repair{
		preview: func(accept workflows.Risks) (client.RepairPreview, error) {
			with.Accept = accept
			if repeats.dryRun {
				return c.PreviewRetry(ctx, r.RunID, with)
			}
			return explain.PreviewRetry(ctx, c, r, with)
		},
		do: func(accept workflows.Risks) (client.RunID, error) {
			with.Accept = accept
			return explain.Retry(ctx, c, r.RunID, with)
		},
	})
}

// writeRetryAdvice writes the next step for a failed run.
func writeRetryAdvice(out io.Writer, r client.Run, advice explain.RetryAdvice) {
	switch {
	case !advice.Possible && advice.Refusal != "":
		fmt.Fprintf(out, "\nno retry  %s\n", explain.Printable(advice.Refusal))
	case len(advice.Pauses) > 0:
		fmt.Fprintf(out, "\nnext  %s\n", explain.Printable(advice.Refusal))
	case advice.Refusal != "":
		writeRetryFacts(out, advice.RepairPreview)
	case advice.Possible:
		fmt.Fprintf(out, "\nnext  run only the failed steps again: %s\n", cmp.Or(advice.Command, shell.Edri("workflow retry", r.ID).String()))
	}
}

// writeRetryFacts writes what a person must check before a retry, and the command that accepts it.
func writeRetryFacts(out io.Writer, p client.RepairPreview) {
	fmt.Fprintln(out, "\nnext  check what has happened:")
	for _, u := range p.Undecided {
		fmt.Fprintf(out, "        %s\n", explain.Printable(u.Why))
	}
	for _, why := range workflows.AllRisks.Reasons(p.Risks) {
		fmt.Fprintf(out, "        %s\n", explain.Printable(why))
	}
	if !slices.ContainsFunc(p.Undecided, func(u client.UndecidedWork) bool { return !u.RepeatOnly }) {
		fmt.Fprintf(out, "      if that is right: %s\n", explain.Printable(p.Command))
		return
	}
	fmt.Fprintf(out, "      if it had no effect: %s\n", explain.Printable(p.Command))
	fmt.Fprintln(out, "      if it is done: give --result NAME=JSON instead of --repeat NAME")
}
