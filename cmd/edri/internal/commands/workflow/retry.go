package workflow

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/ui/explain"
	"github.com/edri-io/edri/workflows"
)

func retryCommand(a *app.App) *cobra.Command {
	var with client.RunRetry
	var results []string
	var now bool
	var seq uint64
	var changed answerFlags
	repeats := &repeatList{riskFlags: riskFlags{app: a}, meaning: explain.RetryKeepsIDs}
	return changeCommand(a, change{
		use: "retry RUN", short: "Retry the failed steps of a run", reason: "note", done: "tries again",
		about: `The run continues as if the step, request or child workflow had never failed and were
still in progress. If the run has already ended as failed, it keeps that status, and a new
run with the same id continues its work. Child workflows, timers and waits continue, and
idempotency keys (effect ids) stay the same.

If an at-most-once step may already have taken effect, give --repeat to run it again, or
--result to supply its result yourself. You must also give --repeat for steps that cleaned
up after the failure, and for a child workflow whose parent has continued without it. If
the workflow reacted to the failure with other work, such as compensation, the run can
only start over. To let the run start over, accept the risk "repeat" with --accept. To
repeat only a part of the run, with new idempotency keys, use 'edri workflow reset'.

If a deploy has changed an unfinished call, --same-work and --other-work answer for all
runs of the workflow, as 'edri workflow answer' does.

With --now, steps that wait for their next attempt are retried immediately.` + singleRiskHelp,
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
			retry := func() (string, error) { return retryRun(repeats.patient(ctx), c, run, with, repeats) }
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

func retryRun(ctx context.Context, c *client.Client, run client.RunID, with client.RunRetry, repeats *repeatList) (string, error) {
	r, err := c.Run(ctx, run, client.Linearizable)
	if err != nil {
		return "", err
	}
	preview := explain.RetryPreviewer(ctx, c, r, with)
	if r.Status == workflows.Failed || repeats.dryRun {
		run = r.RunID
		preview = func(accept workflows.Risks) (client.RepairPreview, error) {
			with.Accept = accept
			return c.PreviewRetry(ctx, run, with)
		}
	}
	choice, err := repeats.choose(ctx, run, preview)
	if err != nil {
		repeats.listRefused(run, preview)
		return "", err
	}
	with.Accept, with.Strict = choice.accept, choice.strict
	return repeats.around(run, choice, func() (client.RunID, error) { return explain.Retry(ctx, c, run, with) })
}

// repeatList tells a person which work a retry or a reset repeats.
type repeatList struct {
	riskFlags
	mu      sync.Mutex // with --filter, many runs are changed at once
	meaning string     // is said once
}

// around replaces a run unless it is a dry run, and lists the work. It returns the text of the change.
func (l *repeatList) around(run client.RunID, choice riskChoice, replace func() (client.RunID, error)) (string, error) {
	done, verb := "is unchanged", "would repeat"
	if !l.dryRun {
		next, err := replace()
		if err != nil {
			return "", err
		}
		done, verb = "goes on as "+explain.RunName(next), "repeats"
		if next.Number == 0 { // it was only paused
			l.warnOfRisks(choice)
			return "", nil
		}
	}
	l.list(run, choice, verb)
	return done, nil
}

// listRefused lists, in a dry run, what a refused retry would do if its risks were accepted. The refusal itself explains
// only the first risks of each kind.
func (l *repeatList) listRefused(run client.RunID, preview explain.Previewer) {
	if !l.dryRun {
		return
	}
	if p, err := preview(workflows.AllRisks); err == nil {
		l.list(run, riskChoice{preview: p, accept: l.accept}, "would repeat")
	}
}

// list writes the repeated work, the work that needs a decision, and the risks.
func (l *repeatList) list(run client.RunID, choice riskChoice, verb string) {
	defer l.warnOfRisks(choice)
	preview := choice.preview
	var text strings.Builder
	for _, line := range preview.Repeats {
		fmt.Fprintf(&text, "%s %s %s\n", explain.Printable(run.ID), verb, explain.Printable(line))
	}
	for _, u := range preview.Undecided {
		needs := "--repeat or --result"
		if u.RepeatOnly {
			needs = "--repeat"
		}
		fmt.Fprintf(&text, "%s needs %s: %s\n", explain.Printable(u.Name), needs, explain.Printable(u.Why))
	}
	for _, line := range preview.Warnings {
		l.warn(&text, line)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	_, kinds := l.implied.Left(preview.Risks)
	if l.meaning != "" && kinds&workflows.RiskRepeat == 0 { // else the ids may not stay
		fmt.Fprintln(&text, l.meaning)
		l.meaning = ""
	}
	fmt.Fprint(l.app.Stderr, text.String())
}

func (l *repeatList) warnOfRisks(choice riskChoice) {
	l.mu.Lock()
	defer l.mu.Unlock()
	left, _ := choice.preview.Unaccepted(choice.accept | l.implied)
	for _, risk := range left {
		l.warn(l.app.Stderr, fmt.Sprintf("risk %s: %s", risk.Kind, risk.Why))
	}
}

func (l *repeatList) warn(out io.Writer, message string) {
	l.app.Reporter(out, "warning: ").Warn(warnings.RepairRisk, message)
}

// writeRetryAdvice writes the next step for a failed run.
func writeRetryAdvice(out io.Writer, r client.Run, advice explain.RetryAdvice) {
	command := shell.Edri("workflow retry", r.ID)
	switch {
	case advice.Refusal != "":
		fmt.Fprintf(out, "\nno retry  %s\n", explain.Printable(advice.Refusal))
	case slices.ContainsFunc(advice.Undecided, func(u client.UndecidedWork) bool { return u.RepeatOnly }):
		var why, flags string
		for _, u := range advice.Undecided {
			why += explain.Printable(u.Why) + ". "
			flags += " --repeat " + explain.ShellWord(u.Name)
		}
		fmt.Fprintf(out, "\nno retry  %sIf all this may run again, retry with%s\n", why, flags)
	case len(advice.Undecided) > 0:
		fmt.Fprintln(out, "\nnext  check what has happened:")
		repeat, result := command, command
		for _, u := range advice.Undecided {
			fmt.Fprintf(out, "        %s\n", explain.Printable(u.Why))
			repeat = repeat.Flag("repeat", u.Name)
			result = result.Flag("result", u.Name+"=JSON")
		}
		fmt.Fprintf(out, "      if it had no effect: %s\n      if it is done: %s\n", repeat, result)
	case len(advice.Risks) > 0:
		fmt.Fprintln(out, "\nnext  a retry has risks:")
		left, kinds := workflows.Risks(0).Left(advice.Risks)
		for _, risk := range left {
			fmt.Fprintf(out, "        %s\n", explain.Printable(risk.Why))
		}
		fmt.Fprintf(out, "      if that is right: %s\n", command.Flag("accept", kinds.String()))
	case advice.Possible:
		fmt.Fprintf(out, "\nnext  run only the failed steps again: %s\n", command)
	}
}
