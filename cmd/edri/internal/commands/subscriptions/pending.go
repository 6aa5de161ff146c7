package subscriptions

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

func retryCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "retry NAME POSITION",
		Short: "Retry a pending event now",
		Long: `Deliver a pending event again at once, without waiting for its backoff. The event's
earlier failed attempts still count towards the maximum number of attempts. For a dead
letter, use 'edri subscriptions redrive'.

The exit code is 3 if the event is not pending, and 4 if the event is pending but is not
waiting for a retry.`,
		Example: `  edri subscriptions retry orders 17`,
		Args:    cobra.ExactArgs(2),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return changePending(ctx, a, args, "is retried now", (*client.Client).RetryPending)
		}),
	}
}

func skipCommand(a *app.App) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use:   "skip NAME POSITION --reason TEXT",
		Short: "Finish a pending event without handling it",
		Long: `Mark a pending event as done without handling it. The next event with the same ordering
key is then delivered. An event in the dead-letter stream records the position and the
reason. If a consumer is handling the event at that moment, the handler's writes are not
committed.

The exit code is 3 if the event is not pending.`,
		Example: `  edri subscriptions skip orders 17 --reason 'a test order'`,
		Args:    cobra.ExactArgs(2),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			if reason == "" {
				return cli.Usagef("--reason is required")
			}
			return changePending(ctx, a, args, "is skipped", func(c *client.Client, ctx context.Context, name string, p event.Position) error {
				return c.SkipPending(ctx, name, p, reason)
			})
		}),
	}
	cmd.Flags().StringVar(&reason, "reason", "", "why the event needs no handling (required)")
	return cmd
}

// changePending changes the event that the arguments NAME and POSITION name.
func changePending(ctx context.Context, a *app.App, args []string, done string, change func(*client.Client, context.Context, string, event.Position) error) error {
	positions, err := flagvalue.ParsePositions(args[1:])
	if err != nil {
		return err
	}
	return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		if err := change(c, ctx, args[0], positions[0]); err != nil {
			return err
		}
		return a.WriteDone(struct {
			Name     string         `json:"name"`
			Position event.Position `json:"position,string"`
		}{args[0], positions[0]}, "position %d %s", positions[0], done)
	})
}
