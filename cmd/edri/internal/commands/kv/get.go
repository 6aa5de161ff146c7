package kv

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

func getCommand(a *app.App) *cobra.Command {
	var bucket string
	var fresh keyFreshness
	var at string
	cmd := &cobra.Command{
		Use:   "get KEY",
		Short: "Print the value of a key",
		Long: `Print the value of a key. If the value is text without a final newline, one is added.
A terminal shows control characters as escapes; a file or a pipe gets them unchanged.

With --at, print an earlier value. The flag accepts a position in the event history, a
time, or an age such as 1d. edri looks for the value among the revisions that the bucket
keeps, and then among the change events in the stream kv/BUCKET. The command fails with
the error "not_found" if the key had no value at that time, or with "compacted" if the
history for that time has been deleted. A restored cluster does not know the changes that
were made between its backup and the restore.`,
		Example: `  edri kv get greeting
  edri kv get greeting --at 42 --output json
  edri kv get greeting --at 2026-03-01T12:00:00Z`,
		Args: cobra.ExactArgs(1),
	}
	flagvalue.RegisterBucket(cmd.Flags(), &bucket)
	fresh.register(cmd.Flags())
	cmd.Flags().StringVar(&at, "at", "", "print the value at this position, at this time, or at an age such as 1d (one day ago)")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		o, err := fresh.parse()
		if err != nil {
			return err
		}
		position, notNumber := strconv.ParseUint(at, 0, 64)
		byTime := notNumber != nil && cmd.Flags().Changed("at")
		past := explain.PastKey{Bucket: bucket, Key: args[0]}
		if byTime {
			past.Time, err = explain.ParseKeyTime(at, time.Now())
		}
		if err != nil {
			return cli.Usagef("--at takes a position or a time: %s", event.AsError(err).Message)
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			var e client.KeyEntry
			if byTime {
				e, err = past.Get(ctx, c, o)
				if err == nil || event.CodeOf(err) == event.CodeNotFound {
					a.WarnOperator(past.RestoreWarnings(ctx, c)...)
				}
			} else {
				e, err = past.GetAt(ctx, c, event.Position(position), o)
			}
			if err != nil {
				return err
			}
			if note := past.Overdue(e); note != "" {
				a.Note(note)
			}
			if a.Output != output.Text {
				return a.WriteJSON(newEntryJSON(e))
			}
			if utf8.Valid(e.Value) && !bytes.HasSuffix(e.Value, []byte("\n")) {
				e.Value = append(e.Value, '\n')
			}
			_, err = a.Stdout.Write(e.Value)
			return output.WrapWrite(err)
		})
	})
	return cmd
}

func listCommand(a *app.App) *cobra.Command {
	var bucket string
	var fresh keyFreshness
	var limit uint64
	cmd := &cobra.Command{
		Use:   "ls [PREFIX]",
		Short: "List keys in byte order",
		Example: `  edri kv ls config/
  edri kv ls --output jsonl`,
		Args: cobra.MaximumNArgs(1),
	}
	flagvalue.RegisterBucket(cmd.Flags(), &bucket)
	fresh.register(cmd.Flags())
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		o, err := fresh.parse()
		if err != nil {
			return err
		}
		prefix := ""
		if len(args) > 0 {
			prefix = args[0]
			if begin, ok := strings.CutSuffix(prefix, "*"); ok {
				return cli.Usagef("the * in the prefix %q is not a wildcard; write %q", prefix, begin)
			}
		}
		return app.WriteList(ctx, a, limit,
			func(ctx context.Context, c *client.Client) iter.Seq2[client.KeyEntry, error] {
				return c.Bucket(bucket).List(ctx, prefix, o)
			}, "", appendEntryLine, func(e client.KeyEntry) any { return newEntryJSON(e) })
	})
	return cmd
}

func historyCommand(a *app.App) *cobra.Command {
	var bucket string
	var fresh keyFreshness
	cmd := &cobra.Command{
		Use:   "history KEY",
		Short: "List the revisions of a key, oldest first",
		Long: `List the revisions of a key, including deletions. The bucket's --history setting limits
the number of revisions kept for each key. The stream kv/BUCKET has all changes until
retention deletes them.`,
		Example: `  edri kv history greeting`,
		Args:    cobra.ExactArgs(1),
	}
	flagvalue.RegisterBucket(cmd.Flags(), &bucket)
	fresh.register(cmd.Flags())
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		o, err := fresh.parse()
		if err != nil {
			return err
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			list, cut, err := c.Bucket(bucket).History(ctx, args[0], o)
			switch {
			case err != nil:
				return err
			case len(list) == 0:
				return event.Errorf(event.CodeNotFound, "key %q has no history", args[0])
			case cut:
				a.Note(fmt.Sprintf("revisions before %d are no longer kept", list[0].Revision))
			}
			return writeEntries(a, list)
		})
	})
	return cmd
}
