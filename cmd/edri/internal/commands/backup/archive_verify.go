package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/config"
)

func archiveVerifyCommand(a *app.App) *cobra.Command {
	var options backups.VerifyArchiveOptions
	var quiet bool
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Check all objects of an archive, and rehearse a restore",
		Long: `Read and check every object in the archive that a restore could need. Then restore the
latest archived state into a temporary directory, check the restored data against its
recorded hash, and delete the directory. A gap or a damaged object fails the command.

The command reads the archive directly, so this machine needs access to the archive's
directory, or the bucket's access keys. With --archive, no node needs to run. Without
--archive, the command asks the cluster for the archive's location and epoch. In that case
the command also fails if the newest objects are missing, or if the cluster's writes no
longer reach the archive.`,
		Example: `  edri archive verify
  edri archive verify --archive /mnt/backup --temp-dir /mnt/scratch`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error { return verifyArchive(ctx, a, options, quiet) }),
	}
	archiveFlags(cmd, &options.Archive)
	keyFileFlag(cmd, &options.KeyFile)
	cmd.Flags().StringVar(&options.TempDir, "temp-dir", "", "a directory with room for the data of one node (default: the system's)")
	cmd.Flags().BoolVar(&quiet, "quiet", false, "do not show progress")
	return cmd
}

func verifyArchive(ctx context.Context, a *app.App, options backups.VerifyArchiveOptions, quiet bool) error {
	var live *liveArchive
	if options.Archive.Place == "" {
		var err error
		live, err = askForArchive(ctx, a, &options.Archive)
		if err != nil {
			return err
		}
	}
	noteEndpoint(a, options.Archive.Place, quiet)
	p := newByteProgress(a.Stderr, quiet)
	options.Progress = func(bytes int) { p.received.Add(int64(bytes)) }
	verified, err := backups.VerifyArchive(ctx, options)
	p.stop()
	if errors.Is(err, config.ErrConfig) {
		return cli.Usagef("%w", err)
	}
	if err != nil && len(verified.Problems) == 0 {
		return app.KeepLines(err)
	}
	if err == nil && live != nil {
		err = compareWithCluster(&verified, live)
	}
	return errors.Join(writeVerifiedArchive(a, verified), err)
}

// liveArchive is a running cluster's report on its archive, and an earlier status of one node.
type liveArchive struct {
	client.ArchiveStatus
	node client.Status
}

// compareWithCluster adds the problems that sound objects cannot show. The status is from before the check.
func compareWithCluster(v *backups.VerifiedArchive, status *liveArchive) error {
	reach := fmt.Sprintf("The last position within reach is %d", v.Restored.Position)
	// A write in flight can look uploaded, and a problem can be mended already. So a loss needs both signs.
	uploaded := !status.node.LastStamp.After(status.ArchivedUntil)
	switch {
	case status.State == "restored", status.State == "stopped", status.Lag > time.Minute && len(status.Problems) > 0:
		v.Problems = append(status.Problems, "the objects are sound, but the cluster's writes do not reach the archive. "+reach)
		return app.ErrUnhealthy
	case len(status.Problems) > 0 && uploaded && v.Restored.Position < status.node.LastPosition:
		v.Problems = []string{fmt.Sprintf("the newest objects are missing: the cluster has uploaded position %d. %s", status.node.LastPosition, reach)}
		return fmt.Errorf("verify the archive: %w", backups.ErrDamaged)
	}
	return nil
}

// askForArchive asks the cluster for the place of its archive, and for its newest epoch there.
// It returns the cluster's report, or nil if the user has chosen the epoch.
func askForArchive(ctx context.Context, a *app.App, o *backups.ArchiveOptions) (*liveArchive, error) {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	node, err := c.Status(ctx)
	if err != nil {
		return nil, fmt.Errorf("ask the cluster, since --archive is not given: %w", err)
	}
	status, err := c.Archive().Status(ctx, false)
	if err != nil {
		return nil, fmt.Errorf("ask the cluster for its archive, since --archive is not given: %w", err)
	}
	if status.Place == "" {
		return nil, cli.Usagef("the cluster has no archive; name one with --archive")
	}
	o.Place = status.Place
	if o.Epoch != "" {
		return nil, nil
	}
	if len(status.Ranges) == 0 { // another cluster's objects must not pass for this cluster's
		return nil, errors.New("the cluster finds nothing to restore in its archive; see 'edri archive status'")
	}
	o.Epoch = status.Ranges[len(status.Ranges)-1].Epoch
	return &liveArchive{status, node}, nil
}

func writeVerifiedArchive(a *app.App, v backups.VerifiedArchive) error {
	if a.Output != output.Text {
		return a.WriteJSON(v)
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintf(table, "epoch\t%s\n", v.Epoch)
	fmt.Fprintf(table, "checked\t%d files\n", v.Files)
	if v.Restored != nil {
		writeReplayed(table, v.Restored)
	}
	for _, problem := range v.Problems {
		fmt.Fprintf(table, "problem\t%s\n", problem)
	}
	if len(v.Problems) == 0 {
		fmt.Fprintf(table, "sound\tfrom %s on\n", v.From.Format(time.RFC3339Nano))
	}
	return output.WrapWrite(table.Flush())
}
