package workflow

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// answerFlags are a person's answers about the calls that a deploy changes.
type answerFlags struct {
	same, other, withdraw []string
	within                time.Duration
}

func (f *answerFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.same, "same-work", nil, "NAME or NAME=NEW_NAME: the changed call is the same work, and keeps its idempotency key")
	cmd.Flags().StringArrayVar(&f.other, "other-work", nil, "NAME: the recorded call is dropped, and the new code does other work")
}

func (f *answerFlags) answers() (list []workflows.ChangeAnswer) {
	list = explain.ParseAnswers(f.same, f.other)
	for _, name := range f.withdraw {
		list = append(list, workflows.ChangeAnswer{Name: name, Work: workflows.UnknownWork})
	}
	return list
}

func answerCommand(a *app.App) *cobra.Command {
	var f answerFlags
	cmd := &cobra.Command{
		Use:   "answer TYPE",
		Short: "Say whether calls that a deploy changes are the same work or other work",
		Long: `Say whether calls that a deploy changes are the same work or other work.

A run is paused if new code changes, renames or drops one of its unfinished calls, because
that call may already have taken effect. NAME is the call's recorded name: a step's name,
the type of a request or an awaited event, a child's workflow, or "timer". 'edri workflow
check' and 'edri workflow show' print it.

  --same-work    A step keeps its idempotency key (effect id). A request, a child or a
                 wait continues as it was recorded.
  --other-work   The recorded call is dropped, and a recorded child is canceled. The new
                 code's call starts with its own idempotency key.

Give the answer before or after the deploy. It covers all runs of the workflow TYPE, and
replaces the earlier answer for NAME. Paused runs continue. The answer covers the calls
that have begun, and the calls that begin within --deploy-within. If the next deploy
changes the same calls again before they finish, answer again or withdraw the answer.

Without flags, the command lists the workflow's answers.`,
		Example: `  edri workflow answer fulfil --same-work charge
  edri workflow answer fulfil --same-work charge=charge_card --other-work notify
  edri workflow answer fulfil --withdraw charge`,
		Args: cobra.ExactArgs(1),
	}
	f.register(cmd)
	cmd.Flags().StringArrayVar(&f.withdraw, "withdraw", nil, "NAME: withdraw the answer, so that a change of this call pauses runs again")
	cmd.Flags().DurationVar(&f.within, "deploy-within", time.Hour, "how long the old code may still begin such calls")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if f.within <= 0 {
			return cli.Usagef("--deploy-within %v: must be more than 0", f.within)
		}
		c, err := a.Connect(a.Timeout)
		if err != nil {
			return err
		}
		defer c.Close()
		if answers := f.answers(); len(answers) > 0 {
			if err := c.AnswerChanges(ctx, args[0], f.within, answers...); err != nil {
				return err
			}
		}
		if len(f.same)+len(f.other) > 0 {
			if err := retryDiverged(ctx, a, c, args[0]); err != nil {
				return err
			}
		}
		return listAnswers(ctx, a, c, args[0])
	})
	return cmd
}

// retryWithAnswers gives the answers for the workflow of a run, and calls retry. It then lets the other paused runs
// use the answers.
func retryWithAnswers(ctx context.Context, a *app.App, c *client.Client, run client.RunID, answers []workflows.ChangeAnswer, retry func() (string, error)) (string, error) {
	r, err := c.Run(ctx, run, client.Linearizable)
	if err != nil {
		return "", err
	}
	if err := c.AnswerChanges(ctx, r.Type, 0, answers...); err != nil {
		return "", err
	}
	done, err := retry()
	if err != nil {
		return "", err
	}
	return done, retryDiverged(a.Ctx, a, c, r.Type)
}

// retryDiverged lets the paused runs of a workflow use its answers, and tells the result.
func retryDiverged(ctx context.Context, a *app.App, c *client.Client, workflow string) error {
	retried, refused, err := explain.RetryDiverged(ctx, c, workflow)
	if len(refused) > 0 {
		fmt.Fprintf(a.Stderr, "%s paused; for example, %s\n", plural.Count(len(refused), "run stays", "runs stay"), refused[0])
	}
	if retried > 0 {
		fmt.Fprintln(a.Stderr, plural.Count(retried, "paused run tries", "paused runs try"), "again")
	}
	return err
}

// answerJSON is an answer about a changed call, as JSON.
type answerJSON struct {
	Name      string         `json:"name"`
	Work      workflows.Work `json:"work"`
	RenamedTo string         `json:"renamed_to,omitempty"`
	Until     time.Time      `json:"until"`
}

func listAnswers(ctx context.Context, a *app.App, c *client.Client, workflow string) error {
	list, err := c.WorkflowWorkers(ctx, workflow)
	if err != nil || len(list) == 0 {
		return err
	}
	out := output.NewListWriter(a.Stdout, a.Output)
	if a.Output == output.Text && len(list[0].Answers) > 0 {
		out.Heading("%-24s  %-5s  %s", "NAME", "WORK", "FOR CALLS BEGUN BY")
	}
	for _, answer := range list[0].Answers {
		err := out.Item(
			func(b []byte) ([]byte, error) {
				name := strings.TrimSuffix(answer.Name+"="+answer.RenamedTo, "=")
				return fmt.Appendf(b, "%-24s  %-5s  %s", explain.Printable(name), answer.Work, answer.Until.Format(time.RFC3339)), nil
			},
			func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, answerJSON(answer)) },
		)
		if err != nil {
			return err
		}
	}
	return out.Close()
}
