package kv

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

func bucketCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "bucket", Short: "Create and change buckets"}
	a.Group(cmd)
	cmd.AddCommand(
		bucketCreateCommand(a), bucketListCommand(a), bucketShowCommand(a), bucketUpdateCommand(a), bucketRemoveCommand(a),
	)
	return cmd
}

func registerBucketConfig(flags *pflag.FlagSet, c *client.BucketConfig) {
	flags.IntVar(&c.History, "history", 1, "number of revisions kept per key, including the current one; at most 1000")
	flagvalue.DurationVar(flags, &c.TTL, "ttl", 0, "default time to live of keys; 0 for no expiry")
	flags.IntVar(&c.MaxValueBytes, "max-value-bytes", 1<<20, "maximum size of a value in bytes")
	flags.Uint64Var(&c.MaxKeys, "max-keys", 0, "maximum number of keys; 0 for no limit")
	flagvalue.DurationVar(flags, &c.KeepDeleted, "keep-deleted", 24*time.Hour, "how long to keep the history of a deleted or expired key")
}

func bucketCreateCommand(a *app.App) *cobra.Command {
	var config client.BucketConfig
	var ensure bool
	cmd := &cobra.Command{
		Use:     "create NAME",
		Short:   "Create a bucket",
		Example: `  edri kv bucket create sessions --ttl 30m --history 5`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				create := c.CreateBucket
				if ensure {
					create = c.EnsureBucket
				}
				b, err := create(ctx, args[0], config)
				if err != nil {
					return err
				}
				return writeBucketChanged(a, b, fmt.Sprintf("bucket %s is there", explain.Printable(b.Name)))
			})
		}),
	}
	registerBucketConfig(cmd.Flags(), &config)
	cmd.Flags().BoolVar(&ensure, "ensure", false, "if the bucket exists, update its limits")
	return cmd
}

func bucketUpdateCommand(a *app.App) *cobra.Command {
	var given client.BucketConfig
	cmd := &cobra.Command{
		Use:   "update NAME",
		Short: "Change a bucket's limits",
		Long: `Change the given limits and keep the others. New limits apply to later writes. If you
lower --history, a key's excess revisions are removed the next time the key changes.
Existing keys keep their time to live.`,
		Example: `  edri kv bucket update sessions --ttl 1h`,
		Args:    cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	registerBucketConfig(flags, &given)
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if err := flagvalue.NeedsChange(cmd); err != nil {
			return err
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			was, err := c.BucketInfo(ctx, args[0], client.KeyReadOptions{})
			if err != nil {
				return err
			}
			config := was.BucketConfig
			for flag, set := range map[string]func(){
				"history":         func() { config.History = given.History },
				"ttl":             func() { config.TTL = given.TTL },
				"max-value-bytes": func() { config.MaxValueBytes = given.MaxValueBytes },
				"max-keys":        func() { config.MaxKeys = given.MaxKeys },
				"keep-deleted":    func() { config.KeepDeleted = given.KeepDeleted },
			} {
				if flags.Changed(flag) {
					set()
				}
			}
			b, err := c.UpdateBucket(ctx, args[0], config)
			if err != nil {
				return err
			}
			return writeBucketChanged(a, b, fmt.Sprintf("bucket %s is changed", explain.Printable(b.Name)))
		})
	})
	return cmd
}

func bucketRemoveCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "rm NAME",
		Short:   "Delete a bucket with all its keys",
		Example: `  edri kv bucket rm sessions`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.DeleteBucket(ctx, args[0]); err != nil {
					return err
				}
				return a.WriteDeleted("bucket", args[0])
			})
		}),
	}
}

func bucketShowCommand(a *app.App) *cobra.Command {
	var fresh keyFreshness
	cmd := &cobra.Command{
		Use:     "show NAME",
		Short:   "Show a bucket's limits and usage",
		Example: `  edri kv bucket show sessions`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			o, err := fresh.parse()
			if err != nil {
				return err
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				b, err := c.BucketInfo(ctx, args[0], o)
				if err != nil {
					return err
				}
				if a.Output != output.Text {
					return a.WriteJSON(newBucketJSON(b))
				}
				return writeBucket(a, b)
			})
		}),
	}
	fresh.register(cmd.Flags())
	return cmd
}

func bucketListCommand(a *app.App) *cobra.Command {
	var fresh keyFreshness
	var prefix string
	cmd := &cobra.Command{
		Use:     "ls",
		Short:   "List buckets by name",
		Example: `  edri kv bucket ls`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			o, err := fresh.parse()
			if err != nil {
				return err
			}
			return app.WriteList(ctx, a, 0,
				func(ctx context.Context, c *client.Client) iter.Seq2[client.BucketInfo, error] {
					return c.Buckets(ctx, prefix, o)
				},
				fmt.Sprintf("%10s  %12s  %7s  %10s  %s", "KEYS", "BYTES", "HISTORY", "TTL", "NAME"),
				func(b []byte, i client.BucketInfo) []byte {
					return fmt.Appendf(b, "%10d  %12d  %7d  %10s  %s", i.Keys, i.ValueBytes, i.History, cmp.Or(explain.UnlessNone(i.TTL), "never"), explain.Printable(i.Name))
				},
				func(i client.BucketInfo) any { return newBucketJSON(i) })
		}),
	}
	flagvalue.SelectVar(cmd.Flags(), &prefix, "prefix", "only names with this prefix")
	fresh.register(cmd.Flags())
	return cmd
}

// bucketJSON is a bucket as JSON; durations as Go writes them.
type bucketJSON struct {
	Name          string `json:"name"`
	ID            uint64 `json:"id,string"`
	Keys          uint64 `json:"keys"`
	ValueBytes    uint64 `json:"value_bytes"`
	History       int    `json:"history"`
	TTL           string `json:"ttl"`
	MaxValueBytes int    `json:"max_value_bytes"`
	MaxKeys       uint64 `json:"max_keys"`
	KeepDeleted   string `json:"keep_deleted"`
}

func newBucketJSON(b client.BucketInfo) bucketJSON {
	return bucketJSON{
		Name: b.Name, ID: b.ID, Keys: b.Keys, ValueBytes: b.ValueBytes, History: b.History, TTL: b.TTL.String(),
		MaxValueBytes: b.MaxValueBytes, MaxKeys: b.MaxKeys, KeepDeleted: b.KeepDeleted.String(),
	}
}

func writeBucketChanged(a *app.App, b client.BucketInfo, text string) error {
	return a.WriteDone(newBucketJSON(b), "%s", text)
}

func writeBucket(a *app.App, b client.BucketInfo) error {
	maxKeys := "no bound"
	if b.MaxKeys > 0 {
		maxKeys = fmt.Sprint(b.MaxKeys)
	}
	table := output.NewTable(a.Stdout)
	for _, row := range []struct {
		name  string
		value any
	}{
		{"name", explain.Printable(b.Name)}, {"id", b.ID}, {"keys", b.Keys}, {"value bytes", b.ValueBytes}, {"history", b.History}, {"ttl", cmp.Or(explain.UnlessNone(b.TTL), "never")},
		{"max value bytes", b.MaxValueBytes}, {"max keys", maxKeys}, {"keep deleted", event.FormatDays(b.KeepDeleted)},
	} {
		fmt.Fprintf(table, "%s\t%v\n", row.name, row.value)
	}
	return output.WrapWrite(table.Flush())
}
