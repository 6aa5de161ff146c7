package kv

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

func putCommand(a *app.App) *cobra.Command {
	var bucket, file, contentType string
	var ttl time.Duration
	var revision uint64
	cmd := &cobra.Command{
		Use:   "put KEY [VALUE]",
		Short: "Set a key",
		Long: `Set a key to a value. The change is applied once, even if the command has to retry. With
--revision, the write succeeds only if the key currently has that revision. With
--revision 0, the write succeeds only if the key does not exist.`,
		Example: `  edri kv put greeting hello
  edri kv put config/a --file a.json --content-type application/json --revision 7
  date | edri kv put now - --ttl 1m`,
		Args: cobra.RangeArgs(1, 2),
	}
	flags := cmd.Flags()
	flagvalue.RegisterBucket(flags, &bucket)
	flags.StringVar(&file, "file", "", "read the value from this file")
	flags.StringVar(&contentType, "content-type", "", "the value's media type")
	flagvalue.DurationVar(flags, &ttl, "ttl", 0, "time to live; 0 for no expiry; by default the bucket's time to live")
	flags.Uint64Var(&revision, "revision", 0, "compare-and-swap: write only if the key is at this revision; 0 if it must not exist")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if len(args) > 1 && args[1] != "-" && contentType == "" && payload.NamesInput(args[1]) {
			return cli.Usagef("%s: this argument does not read files; use --file %s, or add --content-type text/plain to store this text", args[1], args[1][1:])
		}
		value, err := valueFrom(a, args[1:], file)
		if err != nil {
			return err
		}
		if contentType != "" { // else a value is bytes, which nobody takes for JSON or text
			if value, _, err = payload.TypedData(value, contentType); err != nil {
				return err
			}
		}
		o := client.PutOptions{ContentType: contentType, TTL: ttl}
		switch {
		case flags.Changed("ttl") && ttl == 0:
			o.TTL = client.NoTTL
		case ttl < 0:
			return cli.Usagef("--ttl %s: must not be negative", event.FormatDays(ttl))
		}
		if flags.Changed("revision") {
			o.Expected = (*event.Position)(&revision)
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			made, err := c.Bucket(bucket).Put(ctx, args[0], value, o)
			if err != nil {
				return err
			}
			return writeRevision(a, args[0], made, fmt.Sprintf("revision %d", made))
		})
	})
	return cmd
}

func deleteCommand(a *app.App) *cobra.Command {
	var bucket string
	var revision uint64
	var purge bool
	cmd := &cobra.Command{
		Use:     "del KEY",
		Aliases: []string{"rm"},
		Short:   "Delete a key",
		Long:    `Delete a key. A missing key is not an error, unless you give --revision.`,
		Example: `  edri kv del greeting`,
		Args:    cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flagvalue.RegisterBucket(flags, &bucket)
	flags.Uint64Var(&revision, "revision", 0, "only if the key is at this revision")
	flags.BoolVar(&purge, "purge", false, "delete the key's history too")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		o := client.DeleteOptions{Purge: purge}
		if flags.Changed("revision") {
			o.Expected = (*event.Position)(&revision)
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			made, err := c.Bucket(bucket).Delete(ctx, args[0], o)
			if err != nil {
				return err
			}
			text := fmt.Sprintf("deleted with revision %d", made)
			if made == 0 {
				text = "it was not there"
			}
			return writeRevision(a, args[0], made, text)
		})
	})
	return cmd
}
