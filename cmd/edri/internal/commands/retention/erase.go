package retention

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
)

func eraseCommand(a *app.App) *cobra.Command {
	var leave, dryRun bool
	cmd := &cobra.Command{
		Use:   "erase",
		Short: "Erase deleted events from the disks of all nodes",
		Long: `Erase from all disks the events that a purge or retention has deleted, for example for a
GDPR request. Each node rewrites the affected files at 16 MiB a second, or at 1 MiB a
second while new events are being appended. A node needs 256 MiB of free space beyond its
disk reserve. A node postpones the erasure while it is writing a backup or sending a
snapshot. A node that is down erases its copy of the events after it restarts. In a paused
cluster, the erasure may not finish until you run 'edri cluster resume'. The command waits
for all nodes. If you interrupt the command, the nodes continue erasing.

The nodes also wipe the remains of deleted keys and runs, and the error messages of failed
deliveries whose events are gone. Keys, workflow runs and dead letters are also recorded
as events. To erase these events, first purge the streams kv/BUCKET, run/ID, output/ID and
dead/SUBSCRIPTION. Queue keys may contain personal data, such as a customer id. Once no
work with a key is waiting or running, the queue keeps only a hash of that key. The
command lists the places from which it cannot erase data.

The erasure also covers the Raft logs, in which the nodes replicate commits. While a node
is down, the other nodes keep their logs for it for 30 minutes. With an archive, they keep
their logs until these are uploaded.

Earlier backups still contain the events, and so do incremental backups that build on them.
After an erasure, make your next backup a full backup. An archive keeps the events for its
--keep period plus one day, and the command says until when. Stream names and the times and
hashes of the events are not erased.

To erase all data of one person or tenant in one step, use 'edri owner erase'.`,
		Example: `  edri streams purge --stream-prefix customer-7/ && edri retention erase
  edri retention erase --no-wait`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.Deleting(ctx, dryRun, unreachedByErasure, func() error { return erase(ctx, a, !leave) })
		}),
	}
	cmd.Flags().BoolVar(&leave, "no-wait", false, "start the erasure without waiting for it to finish")
	app.DryRunVar(cmd, &dryRun)
	return cmd
}

func unreachedByErasure(ctx context.Context, c *client.Client) (app.Consequences, error) {
	found, err := app.ConsequencesOf(c.PreviewErase(ctx))
	found.Summary = "deleted data would be erased from this cluster's disks, and not from its backups"
	return found, err
}

func erase(ctx context.Context, a *app.App, wait bool) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	position, err := c.Erase(ctx)
	if err != nil {
		return err
	}
	if !wait {
		fmt.Fprintln(a.Stderr, "started: the nodes are erasing the deleted data from their files and their Raft logs")
		return nil
	}
	err = c.WaitErased(ctx, position, func(servers []string) {
		fmt.Fprintf(a.Stderr, "waiting for %s\n", strings.Join(servers, ", "))
	})
	if err == nil {
		fmt.Fprintln(a.Stderr, "done: the deleted data has left the files and the Raft logs of all nodes")
	}
	return err
}
