package streams

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
)

func purgeCommand(a *app.App) *cobra.Command {
	var before, prefix string
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "purge STREAM --before REVISION | --stream-prefix PREFIX",
		Short: "Permanently delete a stream's oldest events, or the events of many streams",
		Long: `Delete the events of a stream before a revision. This cannot be undone. No read returns
the purged events afterwards, and reading the stream from an earlier revision fails with
the code compacted. The stream's revision numbers do not restart after a purge. To purge
the whole stream, set --before to the stream's last revision plus one.

With --stream-prefix, delete all events of all streams with that prefix, for example
those of one tenant. After an error, run the command again to continue.

A purge does not wait for consumers. The command lists the consumers that lose events, and
the places that may still have the data, such as linked clusters. Use --dry-run to see
this list without deleting anything.

The command also lists delayed events that wait to be appended to the purged streams. A
response can contain data from a purged request, and may be in another stream that you
must purge too. The command therefore reports old requests whose responses it cannot find,
and responses to deleted requests among the oldest 100,000 events.

If you append a purged event again, edri stores it instead of treating it as a duplicate.
An import skips lines that it has already processed, so use a new --producer to import a
file again.

To purge a run's history (the stream run/ID), first delete the run with
'edri workflow rm'.

The data of purged events stays on disk until 'edri retention erase' or retention removes
it. Backups made before the purge still contain the events.`,
		Example: `  edri streams purge order/1 --before 100
  edri streams purge --stream-prefix tenant-7/`,
		Args: cobra.MaximumNArgs(1),
	}
	flags := cmd.Flags()
	flags.StringVar(&before, "before", "", "the first revision of STREAM to keep")
	flags.StringVar(&prefix, "stream-prefix", "", "purge all streams with this prefix")
	app.DryRunVar(cmd, &dryRun)
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		switch one := len(args) == 1 && flags.Changed("before"); {
		case one == flags.Changed("stream-prefix"), !one && len(args)+len(before) > 0:
			return cli.Usagef("give either STREAM with --before, or --stream-prefix")
		case !one && prefix == "":
			return cli.Usagef("--stream-prefix is empty: that would purge all streams")
		case !one:
			look := func(ctx context.Context, c *client.Client) (app.Consequences, error) {
				return app.ConsequencesOf(c.PreviewPurges(ctx, prefix))
			}
			return a.Deleting(ctx, dryRun, look, func() error { return purgeStreams(ctx, a, prefix) })
		}
		revision, err := strconv.ParseUint(before, 10, 64)
		if err != nil || revision == 0 {
			return cli.Usagef("--before %q: is not a revision: 1, 2, 3 and so on", before)
		}
		look := func(ctx context.Context, c *client.Client) (app.Consequences, error) {
			return app.ConsequencesOf(c.PreviewPurge(ctx, args[0], event.Revision(revision)))
		}
		return a.Deleting(ctx, dryRun, look, func() error { return purgeStream(ctx, a, args[0], event.Revision(revision)) })
	})
	return cmd
}

func purgeStream(ctx context.Context, a *app.App, name string, before event.Revision) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, stop := a.WaitFirst(ctx, client.Linearizable, 0)
	defer stop()
	if err := c.PurgeStream(ctx, name, before); err != nil {
		return err
	}
	if before == 1 {
		a.Note("no event comes before revision 1: to purge the whole stream, give its last revision plus one")
		return writePurged(a, 0)
	}
	return writePurged(a, 1)
}

func purgeStreams(ctx context.Context, a *app.App, prefix string) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	purged, err := c.PurgeStreams(ctx, prefix)
	if err != nil {
		return fmt.Errorf("%s purged: %w", plural.Count(purged, "stream"), err)
	}
	return writePurged(a, purged)
}

func writePurged(a *app.App, streams int) error {
	return a.WriteDone(map[string]int{"purged": streams}, "%s purged", plural.Count(streams, "stream"))
}
