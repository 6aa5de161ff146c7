package workflow

import (
	"context"
	"errors"
	"fmt"
	"uuid"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

func queryCommand(a *app.App) *cobra.Command {
	var input string
	cmd := &cobra.Command{
		Use:   "query RUN NAME",
		Short: "Query a run's state without changing it",
		Long: `Call a query handler of a run, even after the run has ended. A query changes nothing.
If RUN has a number, as in order-7/12, that run answers, even if a later run has taken over.

The exit code is 5 if no worker with the run's version is available within --timeout. It
is 1 if the handler returns an error. JSON output then has {"error":...} with the
error's type and details.`,
		Example: `  edri workflow query order-7 progress`,
		Args:    cobra.ExactArgs(2),
	}
	cmd.Flags().StringVar(&input, "input", "", "input: JSON, @FILE, or - for standard input")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		in, err := payload.JSONFrom(a, "input", input)
		if err != nil {
			return err
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			run, err := runAt(ctx, c, args[0])
			if err != nil {
				return err
			}
			result, err := c.QueryExactRun(ctx, run, args[1], in)
			if err != nil {
				return writeRefusal(a, err)
			}
			return writeAnswer(a, result)
		})
	})
	return cmd
}

func updateCommand(a *app.App) *cobra.Command {
	var input, id string
	cmd := &cobra.Command{
		Use:   "update RUN NAME",
		Short: "Send an update to a run and wait for the answer",
		Long: `Send an update to a run and wait for the answer.

The exit code is 5 if no answer arrives within --timeout. The cluster keeps the update
until a worker is available to execute the run. To wait again, repeat the command with the
update's --id.

The exit code is 1 if the handler returns an error. JSON output then has {"error":...}
with the error's type and details.`,
		Example: `  edri workflow update order-7 add --input '{"item":"bulb"}' --id add-1`,
		Args:    cobra.ExactArgs(2),
	}
	cmd.Flags().StringVar(&input, "input", "", "input: JSON, @FILE, or - for standard input")
	cmd.Flags().StringVar(&id, "id", "", "id of the update: a repeat with the same id gets the first answer; default a new UUID")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		in, err := payload.JSONFrom(a, "input", input)
		if err != nil {
			return err
		}
		if id == "" {
			id = uuid.NewV7().String()
		}
		return withRun(ctx, a, args[0], func(ctx context.Context, c *client.Client, run client.RunID) error {
			ctx, stop := a.WaitFirst(ctx, client.Linearizable, 0)
			defer stop()
			result, err := c.UpdateRun(ctx, run, id, args[1], in)
			if err != nil {
				return writeRefusal(a, unansweredUpdate(ctx, err, id))
			}
			return writeAnswer(a, result)
		})
	})
	return cmd
}

// refusalJSON is the error of the run's code in the place of its answer, as JSON.
type refusalJSON struct {
	Error *workflows.Error `json:"error"`
}

// writeRefusal writes an error that is the answer of the run's code, for programs: with its
// type and details. It returns the error.
func writeRefusal(a *app.App, err error) error {
	if refusal := (*workflows.Error)(nil); a.Output != output.Text && errors.As(err, &refusal) {
		return errors.Join(err, a.WriteJSON(refusalJSON{refusal}))
	}
	return err
}

// unansweredUpdate tells how to ask again for the answer to an update. It may be repeated,
// so that an outcome that is not known is no more than an answer that did not come.
func unansweredUpdate(ctx context.Context, err error, id string) error {
	if event.CodeOf(err) != event.CodeOutcomeUnknown {
		return app.TooLong(ctx, err)
	}
	again := fmt.Sprintf("repeat the command with --id %s to get the answer", id)
	if errors.Is(context.Cause(ctx), app.ErrTookTooLong) && client.LastTry(err) == nil {
		return event.Errorf(event.CodeDeadlineExceeded, "no worker has answered within --timeout; update %s is kept: %s", id, again)
	}
	return event.Errorf(event.CodeDeadlineExceeded, "update %s may have been made: %s; %v", id, again, err)
}
