package backup

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/explain"
)

type restoreFlags struct {
	options backups.RestoreOptions
	at      string
	quiet   bool
}

// RestoreCommand returns the command `edri restore`.
func RestoreCommand(a *app.App) *cobra.Command {
	var f restoreFlags
	cmd := &cobra.Command{
		Use:   "restore [FILE [EARLIER...]]",
		Short: "Create a node's data directory from a backup or an archive, offline",
		Long: `Create the data directory of one node from the backup FILE. If FILE is an incremental
backup, pass the backup files that it builds on as further arguments. The data directory
must be empty. The node forms a new cluster with the whole history. The cluster gets a new
epoch, an id by which clients notice the restore. Start the restored node, then let nodes
with empty data directories join it.

With --archive in place of FILE, the command restores all archived writes, or only the
writes committed at or before --at. If a gap or a damaged object in the archive prevents
the restore, the error names the last position that can be restored. The restore only
reads the archive. The new cluster writes to the archive only after you run
'edri archive resume'.

The history, the deduplication window, settings and the progress of imports are restored,
so an interrupted import can continue. Client sessions are not restored. The new cluster
rejects cursors and commits that were made for the old cluster, with the error
"epoch_changed". The old nodes are not members of the new cluster.

As soon as the node runs, schedules fire, delayed events are appended, subscriptions
deliver and workflows run. If the old cluster still runs, both clusters do this work, so
it happens twice. With --paused, the work waits for 'edri cluster resume'. Clients can
read and write meanwhile. Push subscriptions and links always start paused, and you must
resume each of them.

Work that the backup has recorded keeps its idempotency keys (effect ids). Work done after
the backup may be repeated with different keys, so check your external systems for
duplicates afterwards. To create an independent clone that runs alongside the original
cluster, use --new-site. With that flag, the backup must contain no unfinished workflow
runs.

The restore upgrades the data to this program's feature level, so the nodes must not run
an older release. With --hold-feature-level, edri 0.7.0 can open the data too, unless the
backup already has a higher level. Start the nodes with the setting hold-feature-level to
keep it that way.

If a restore is interrupted, no node can start on the directory. Empty it and restore
again.`,
		Example: `  edri restore monday.edri sunday.edri --data-dir /var/lib/edri --node-id n1 --raft-advertise 10.0.0.1:7421
  edri restore --archive /mnt/backup --at 2026-12-18T14:31:00Z --data-dir /var/lib/edri --node-id n1 --raft-advertise 10.0.0.1:7421
  edri-server run --node-id n1 --data-dir /var/lib/edri --peers n1=10.0.0.1:7421,n2=10.0.0.2:7421,n3=10.0.0.3:7421 --raft-listen 10.0.0.1:7421 --insecure`,
		Args: cobra.ArbitraryArgs,
	}
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if err := f.complete(args, cmd.Flags().Changed("at")); err != nil {
			return err
		}
		return restore(ctx, a, f)
	})
	archiveFlags(cmd, &f.options.Archive)
	keyFileFlag(cmd, &f.options.KeyFile)
	flags := cmd.Flags()
	flags.StringVar(&f.at, "at", "", "point-in-time recovery from an archive: a time with its zone, an age such as 10m, or a position")
	flags.StringVar(&f.options.DataDir, "data-dir", "", "the data directory; must be empty or not exist (required)")
	flags.StringVar(&f.options.NodeID, "node-id", "", "the node's name (required with FILE, else n1)")
	flags.StringVar(&f.options.RaftAdvertise, "raft-advertise", "", "HOST:PORT at which other nodes reach this one (required with FILE, else 127.0.0.1:7421)")
	flags.BoolVar(&f.options.Paused, "paused", false, "pause schedules, delayed events, subscriptions and workflows until 'edri cluster resume'")
	flags.BoolVar(&f.options.NewSite, "new-site", false, "give the cluster an id of its own, so that it can run as an independent clone alongside the original")
	flags.BoolVar(&f.options.HoldFeatureLevel, "hold-feature-level", false, "keep the data at a feature level that edri 0.7.0 can open")
	flags.BoolVar(&f.quiet, "quiet", false, "do not show progress")
	return cmd
}

func restore(ctx context.Context, a *app.App, f restoreFlags) error {
	noteEndpoint(a, f.options.Archive.Place, f.quiet)
	p := newByteProgress(a.Stderr, f.quiet)
	f.options.Logger = a.Logger()
	f.options.Progress = func(written, _ int64) { p.received.Store(written) }
	warning := ownerWarning(f.options.DataDir) // before the restore makes the folder
	info, err := backups.Restore(ctx, f.options)
	p.stop()
	if errors.Is(err, config.ErrConfig) {
		return cli.Usagef("%w", err)
	}
	if err != nil {
		return app.KeepLines(err)
	}
	if info.NewerBackup != "" {
		warning += fmt.Sprintf("\nWarning: %s was restored, but %s is newer. The later writes are NOT restored.\n"+
			"To restore them, empty the data directory and restore again with %[2]s as the first argument.\n",
			explain.Printable(f.options.Path), explain.Printable(info.NewerBackup))
	}
	if f.options.HoldFeatureLevel {
		warning += holdNote(info.FeatureLevel)
	}
	defer fmt.Fprint(a.Stderr, warning) // last, where a person sees it
	if a.Output != output.Text {
		fmt.Fprint(a.Stderr, restoreNotes(info))
		return a.WriteJSON(info)
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintf(table, "restored\t%s\n", explain.Printable(info.DataDir))
	fmt.Fprintf(table, "server\t%s\n", explain.Printable(info.ServerID))
	fmt.Fprintf(table, "epoch\t%s, before %s\n", info.Epoch, info.Before)
	fmt.Fprintf(table, "positions\t%d to %d, applied index %d\n", info.First, info.Last, info.Index)
	if info.Archive != nil {
		writeReplayed(table, info.Archive)
	}
	fmt.Fprintf(table, "sessions\t%d ended, %d producers go on\n", info.Sessions, info.Producers)
	if err := table.Flush(); err != nil {
		return output.WrapWrite(err)
	}
	_, err = fmt.Fprint(a.Stdout, restoreNotes(info))
	return output.WrapWrite(err)
}

// holdNote says whether --hold-feature-level has had an effect, given the level of the restored data.
func holdNote(level uint32) string {
	if level > feature.Floor {
		return fmt.Sprintf("\nWarning: the restored data already had feature level %d, so edri 0.7.0 cannot open it. A level never goes down.\n", level)
	}
	return fmt.Sprintf("\nThe data has feature level %d. Start the node with the setting hold-feature-level, or the level rises.\n", level)
}
