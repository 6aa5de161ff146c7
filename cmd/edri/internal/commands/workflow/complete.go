package workflow

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/workflows"
)

func completeCommand(a *app.App) *cobra.Command {
	var with client.Completion
	var result, message, errorType string
	return changeCommand(a, change{
		use: "complete RUN", short: "Complete a stuck step with a result or an error", reason: "note", done: "goes on",
		about: `The workflow continues as if the step had returned your result or error. A running
attempt is stopped and its result is dropped. If the failed step has paused the run, the
run is resumed, unless other steps have paused it too. A run that you paused gets the
result when you resume it.

Exactly one unfinished step must match --step. Otherwise the command fails with
"check_failed", and lists the step numbers that you can pass to --seq. A result of the
wrong type fails with "invalid".

If the run has no worker, edri knows only the steps that the run's history has recorded.
edri stores your result until a worker connects, and then applies the result to the first
unfinished step with the given name.`,
		example: `  edri workflow complete order-7 --step charge --result '"receipt 4711"' --note 'the bank confirmed it'
  edri workflow complete order-7 --step charge --seq 3 --error 'the card was stolen'`,
		flags: func(cmd *cobra.Command) {
			flags := cmd.Flags()
			flags.StringVar(&with.Step, "step", "", "name of the step")
			flags.Uint64Var(&with.Seq, "seq", 0, "number of the step, if several open steps have that name")
			flags.StringVar(&result, "result", "", "result: JSON, @FILE, or - for standard input")
			flags.StringVar(&message, "error", "", "fail the step with this error message")
			flags.StringVar(&errorType, "error-type", "error", "type of the error, which the workflow can check")
		},
		prepare: func([]string) (err error) {
			switch {
			case with.Step == "":
				return cli.Usagef("--step is required: 'edri workflow show' lists the steps")
			case (result == "") == (message == ""):
				return cli.Usagef("give one of --result and --error")
			case message != "":
				with.Err = &workflows.Error{Type: errorType, Message: message}
				return nil
			}
			with.Result, err = payload.JSONFrom(a, "result", result)
			return err
		},
		do: func(ctx context.Context, c *client.Client, run client.RunID, note string) (string, error) {
			completion := with
			completion.Note = note
			seq, err := c.CompleteStep(ctx, run, completion)
			if err != nil {
				return "", err
			}
			if seq == 0 {
				return fmt.Sprintf("gives this to its first open step %s once a worker has it", with.Step), nil
			}
			return fmt.Sprintf("has this for step %s, number %d", with.Step, seq), nil
		},
	})
}
