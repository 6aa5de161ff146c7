package retention

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

// retentionFlags are bounds as they were typed; empty: not given.
type retentionFlags struct {
	age, bytes, events, runHistory string
}

func setCommand(a *app.App) *cobra.Command {
	var flags retentionFlags
	var names ruleFlags
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "set",
		Short: "Set retention limits, or a rule for some streams or types",
		Long: `Set the retention limits of the cluster. Limits that you leave out stay unchanged, and
"off" removes a limit. An event is deleted permanently as soon as it exceeds any limit.
Reading a deleted event fails with the error "compacted".

The limits --age and --events apply to each event individually, but disk space is freed
only when all events of a segment file are deleted. --bytes deletes whole segments. The
--bytes limit counts the stored events, but not their indexes.

With --stream-prefix, --type-prefix or both, --age creates a retention rule: an age limit
for only the matching events. The cluster-wide limits also apply to these events, so a rule's age must not
exceed that of a broader rule or of the cluster. A cluster can have up to 100 rules. An event can remain for a minute after it has reached a
rule's age limit. A rule does not delete events that deliveries or stored runs still need.

--run-history says what happens to the history, output and requests of a workflow run when
the run is deleted: "purge" deletes them too, and "keep" leaves them to the limits and rules.
It applies to the runs that are deleted from then on. A new cluster purges, and a cluster
that was upgraded from 0.7 or earlier keeps.

The command lists the consumers that have not yet handled the events to be deleted. Such a
consumer either delays the deletion or misses these events. Use --dry-run to see this list
without changing anything.`,
		Example: `  edri retention set --age 30d --bytes 100GiB
  edri retention set --events 1000000
  edri retention set --age off
  edri retention set --run-history purge
  edri retention set --stream-prefix run/ --age 30d`,
		Args: cobra.NoArgs,
	}
	cmd.RunE = a.Action(func(ctx context.Context, _ []string) error {
		rule, given := names.rule()
		if !given {
			change, err := flags.parse()
			if err != nil {
				return err
			}
			look := func(ctx context.Context, c *client.Client) (app.Consequences, error) {
				return app.ConsequencesOf(c.PreviewRetention(ctx, change))
			}
			return a.Deleting(ctx, dryRun, look, func() error { return setRetention(ctx, a, change) })
		}
		if flags.age == "" || flags.bytes != "" || flags.events != "" || flags.runHistory != "" {
			return cli.Usagef("a rule for some streams or types needs --age, and cannot have --bytes, --events or --run-history")
		}
		var err error
		if rule.Age, err = parseAge(flags.age); err != nil {
			return err
		}
		look := func(ctx context.Context, c *client.Client) (app.Consequences, error) {
			return app.ConsequencesOf(c.PreviewRetentionRule(ctx, rule))
		}
		return a.Deleting(ctx, dryRun, look, func() error { return setRule(ctx, a, rule) })
	})
	app.DryRunVar(cmd, &dryRun)
	names.register(cmd.Flags())
	cmd.Flags().StringVar(&flags.age, "age", "", "maximum age of events, such as 30d or 36h, or off")
	cmd.Flags().StringVar(&flags.bytes, "bytes", "", "maximum size of the history, such as 100GiB, or off")
	cmd.Flags().StringVar(&flags.events, "events", "", "maximum number of events, or off")
	cmd.Flags().StringVar(&flags.runHistory, "run-history", "", "what happens to the events of a deleted run: purge or keep")
	return cmd
}

func (f retentionFlags) parse() (change client.RetentionChange, err error) {
	if f == (retentionFlags{}) {
		return change, cli.Usagef("one of --age, --bytes, --events and --run-history is required")
	}
	if f.age != "" {
		age, err := parseAge(f.age)
		if err != nil {
			return change, err
		}
		change.Age = &age
	}
	if f.bytes != "" {
		bytes, err := parseSize(f.bytes)
		if err != nil {
			return change, err
		}
		change.Bytes = &bytes
	}
	if f.events != "" {
		events, err := parseEvents(f.events)
		if err != nil {
			return change, err
		}
		change.Events = &events
	}
	switch f.runHistory {
	case "":
	case "purge", "keep":
		change.KeepRunHistory = new(f.runHistory == "keep")
	default:
		return change, cli.Usagef("--run-history %q: must be purge or keep", f.runHistory)
	}
	return change, nil
}

func setRetention(ctx context.Context, a *app.App, change client.RetentionChange) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, stop := a.WaitFirst(ctx, client.Linearizable, 0)
	defer stop()
	r, err := c.SetRetention(ctx, change)
	if err != nil {
		return err
	}
	return writeRetention(a, r, nil, nil, nil)
}

// parseAge reads how old something may become, and 0 or off for no bound.
func parseAge(s string) (time.Duration, error) {
	if s == "off" {
		return 0, nil
	}
	d, err := event.ParseDuration(s)
	if err != nil || d < 0 || d > 0 && d < time.Second {
		return 0, cli.Usagef("--age %q: must be off or a duration of at least 1s, such as 30d, 36h or 90m", s)
	}
	return d, flagvalue.CheckAge("age", s)
}
