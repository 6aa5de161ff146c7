package queues

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// Command returns the command `edri queues`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "queues",
		Short: "Set concurrency limits and rate limits for workflow runs and steps",
		Long: `A queue sets a concurrency limit and a rate limit for workflow runs and steps. Each run or
step waits for a permit from its queue before it starts. Your workflow code names the
queue, which is created on first use.`,
		Example: `  edri queues ls
  edri queues set imports --at-once 20
  edri queues show imports`,
	}
	a.Group(cmd)
	cmd.AddCommand(
		listCommand(a), showCommand(a), setCommand(a),
		changeCommand(a, "reset", "Let the next worker that starts replace the limits that were set by hand", "takes the limits of the code when the next worker starts", (*client.Client).ResetQueue),
		changeCommand(a, "pause", "Pause a queue; work that has already started continues", "is paused", (*client.Client).PauseQueue),
		changeCommand(a, "resume", "Resume a paused queue", "goes on", (*client.Client).ResumeQueue),
		changeCommand(a, "rm", "Delete an empty queue; it is created again if workflow code uses it", "is deleted", (*client.Client).DeleteQueue),
	)
	return cmd
}

func changeCommand(a *app.App, verb, short, done string, change func(*client.Client, context.Context, string) error) *cobra.Command {
	return &cobra.Command{
		Use:     verb + " NAME",
		Short:   short,
		Example: "  edri queues " + verb + " imports",
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := change(c, ctx, args[0]); err != nil {
					return err
				}
				return a.WriteDone(map[string]string{"name": args[0]}, "queue %s %s", explain.Printable(args[0]), done)
			})
		}),
	}
}

func setCommand(a *app.App) *cobra.Command {
	var l workflows.Limits
	var key string
	var weight int
	cmd := changeCommand(a, "set", "Create a queue, or change its limits", "is set", func(c *client.Client, ctx context.Context, name string) error {
		if key != "" {
			return c.SetQueueKey(ctx, name, key, workflows.KeyLimits{AtOnce: l.AtOnce, Rate: l.Rate, Weight: weight})
		}
		return c.SetQueue(ctx, name, l)
	})
	cmd.Long = `Create a queue, or change its limits. Limits that you do not name stay as they are, and
the value 0 removes a limit. Lowering a limit does not stop work that has already started.
A limit that you set overrides the limit in the code until you run 'edri queues reset'.

With --key, the flags --at-once, --rate and --weight apply only to the runs and steps with
that queue key, such as one customer's id.`
	cmd.Example = `  edri queues set imports --at-once 50 --at-once-per-key 1
  edri queues set bank --rate 6000 --per 1m
  edri queues set imports --key c-17 --at-once 20 --weight 3`
	flags := cmd.Flags()
	flags.IntVar(&l.AtOnce, "at-once", 0, "concurrency limit: maximum number of runs and steps at a time")
	flags.IntVar(&l.AtOncePerKey, "at-once-per-key", 0, "concurrency limit for each key, such as a customer")
	flags.IntVar(&l.Rate, "rate", 0, "rate limit: maximum number of starts in any period of --per")
	flags.IntVar(&l.RatePerKey, "rate-per-key", 0, "rate limit for each key: maximum number of starts in any period of --per")
	flagvalue.DurationVar(flags, &l.Per, "per", 0, "period for --rate and --rate-per-key; default 1s")
	flags.IntVar(&l.MaxWaiting, "max-waiting", 0, "maximum number of waiting runs and steps; default 1000000")
	flagvalue.DurationVar(flags, &l.AlarmAfter, "alarm-after", 0, "raise an alarm if work waits longer than this; default 1h")
	flagvalue.SelectVar(flags, &key, "key", "change only this key")
	flags.IntVar(&weight, "weight", 0, "the key's share of the queue: keys take turns, and this key may start this many runs or steps per turn; default 1")
	set := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		counts := map[string]*int{
			"at-once": &l.AtOnce, "at-once-per-key": &l.AtOncePerKey, "rate": &l.Rate, "rate-per-key": &l.RatePerKey,
			"max-waiting": &l.MaxWaiting, "weight": &weight,
		}
		if err := zeroRemoves(cmd, counts); err != nil {
			return err
		}
		if err := zeroRemoves(cmd, map[string]*time.Duration{"per": &l.Per, "alarm-after": &l.AlarmAfter}); err != nil {
			return err
		}
		switch ofKey := (workflows.Limits{AtOnce: l.AtOnce, Rate: l.Rate}); {
		case key == "" && weight != 0:
			return cli.Usagef("--weight needs --key")
		case key != "" && (l != ofKey || l == workflows.Limits{} && weight == 0):
			return cli.Usagef("--key takes one or more of --at-once, --rate and --weight, and no other limit")
		}
		return set(cmd, args)
	}
	return cmd
}

// zeroRemoves turns the flags that were given as 0 into workflows.NoLimit.
func zeroRemoves[T int | time.Duration](cmd *cobra.Command, values map[string]*T) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if v := values[name]; *v < 0 {
			return cli.Usagef("--%s %v: must not be negative", name, *v)
		} else if *v == 0 && cmd.Flags().Changed(name) {
			*v = workflows.NoLimit
		}
	}
	return nil
}
