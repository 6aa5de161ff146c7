package kv

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

func watchCommand(a *app.App) *cobra.Command {
	var bucket string
	var o client.WatchOptions
	var limit uint64
	var cursors bool
	cmd := &cobra.Command{
		Use:   "watch [KEY]",
		Short: "Follow the changes of one key or many",
		Long: `Print each change when it is committed, until interrupted. The changes of one commit are
printed together. If a node fails, the command continues without missing or repeating a
change. With --from, the command first prints the past changes from that position on, if
retention has not deleted them.

A cursor records how far a watch has read, so that you can later resume watching the same
keys from that point. --cursors prints a cursor after each group of changes, and every few
seconds while nothing changes. An interrupted watch prints its last cursor to standard
error. A watch that stops at --limit normally prints its last cursor too. It prints none
if it stops in the middle of a group of changes, because resuming there would skip the
rest of the group.`,
		Example: `  edri kv watch greeting
  edri kv watch --prefix config/ --from 1 --output jsonl
  edri kv watch --prefix config/ --cursors --output jsonl
  edri kv watch --prefix config/ --cursor CURSOR`,
		Args: cobra.MaximumNArgs(1),
	}
	flags := cmd.Flags()
	flagvalue.RegisterBucket(flags, &bucket)
	flagvalue.SelectVar(flags, &o.Prefix, "prefix", "only keys with this prefix")
	flags.Uint64Var((*uint64)(&o.From), "from", 0, "first position; 0 for new changes only")
	flags.StringVar(&o.Cursor, "cursor", "", "resume at this cursor from an earlier watch of the same keys")
	flags.BoolVar(&cursors, "cursors", false, "also print cursors, at which a later watch can resume")
	flags.Uint64Var(&limit, "limit", 0, "exit after this many changes; 0 for no limit")
	cmd.MarkFlagsMutuallyExclusive("from", "cursor")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if len(args) > 0 {
			o.Key = args[0]
			if o.Prefix != "" {
				return cli.Usagef("give KEY or --prefix, not both")
			}
		}
		return watchKeys(ctx, a, bucket, o, limit, cursors)
	})
	return cmd
}

func watchKeys(ctx context.Context, a *app.App, bucket string, o client.WatchOptions, limit uint64, cursors bool) error {
	c, err := a.ConnectToStay()
	if err != nil {
		return err
	}
	defer c.Close()
	w := c.Bucket(bucket).Watch(ctx, o)
	defer w.Close()
	out := output.NewListWriter(a.Stdout, a.Output)
	whole, err := writeChanges(out, w, limit, cursors)
	if err == nil {
		err = w.Err()
	}
	interrupted := errors.Is(context.Cause(ctx), app.ErrInterrupted)
	if err != nil && out.Count == 0 && !interrupted {
		return err // nothing of a list was begun
	}
	if whole && w.Cursor() != "" {
		defer fmt.Fprintln(a.Stderr, "go on with --cursor", w.Cursor())
	}
	return errors.Join(err, out.Close())
}

// writeChanges writes the changes that a watch tells, up to a limit. whole: the watch's
// cursor covers nothing that was not written.
func writeChanges(out *output.ListWriter, w *client.KeyWatch, limit uint64, cursors bool) (whole bool, err error) {
	left := limit
	for w.Next() {
		changes := w.Changes()
		for i, e := range changes {
			if err := writeEntry(out, e); err != nil {
				return false, err
			}
			left--
			if left == 0 && limit > 0 && i < len(changes)-1 {
				return false, nil
			}
		}
		if cursors {
			if err := writeCursor(out, w); err != nil {
				return false, err
			}
		}
		if left == 0 && limit > 0 {
			return true, nil
		}
		if err := out.Flush(); err != nil {
			return false, err
		}
	}
	return true, nil
}

// cursorJSON is a cursor beside changes.
type cursorJSON struct {
	Cursor   string         `json:"cursor"`
	Position event.Position `json:"position,string"`
}

func writeCursor(out *output.ListWriter, w *client.KeyWatch) error {
	return out.Item(
		func(b []byte) ([]byte, error) { return fmt.Append(b, "cursor ", w.Cursor()), nil },
		func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, cursorJSON{w.Cursor(), w.Position()}) },
	)
}
