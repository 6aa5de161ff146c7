package client

import (
	"context"
	"fmt"
	"io"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const adminBackup nodes.Download[edriv1.BackupRequest, edriv1.BackupResponse] = rpcnames.AdminBackupProcedure

// BackupOptions say how a backup is made.
type BackupOptions struct {
	// The field Since lists earlier backups, for an incremental backup. The new backup omits the journal files that the
	// earlier backups contain, so a restore needs those backups too.
	Since []EarlierBackup
	// Rate limits the bytes that the node reads in a second; 0 means no limit.
	Rate int64
	// If Stale is true, the node backs up the data that it has now, even without a leader. Otherwise the backup has
	// every write that was acknowledged before the call.
	Stale bool
}

// EarlierBackup identifies an earlier backup, and lists the digests of the complete journal files (sealed segments)
// in that backup.
type EarlierBackup struct {
	ID      string
	Name    string // file name, so that a restore can find the backup
	Digests [][32]byte
}

// Backup writes a backup from one node to the writer that the begin callback returns. If the node fails, Backup
// starts again with another node. It calls begin for each try, and begin must return an empty writer each time. The
// backup is complete if the error is nil.
func (c *Client) Backup(ctx context.Context, o BackupOptions, begin func() (io.Writer, error)) error {
	request := &edriv1.BackupRequest{Rate: uint64(o.Rate), Stale: o.Stale}
	for _, b := range o.Since {
		earlier := &edriv1.EarlierBackup{Id: b.ID, Name: b.Name}
		for _, d := range b.Digests {
			earlier.Digests = append(earlier.Digests, d[:])
		}
		request.Since = append(request.Since, earlier)
	}
	var failed error // the writer's error, which a retry at another node cannot fix
	err := c.cluster.AskFrom(ctx, c.cluster.Servers.InOrder, func(ctx context.Context, n *nodes.Server) error {
		w, err := begin()
		if err != nil {
			failed = err
			return nil
		}
		failed, err = c.backupFrom(ctx, n, request, w)
		return err
	})
	if failed != nil {
		return fmt.Errorf("write backup: %w", failed)
	}
	return err
}

func (c *Client) backupFrom(ctx context.Context, n *nodes.Server, request *edriv1.BackupRequest, w io.Writer) (failed, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := adminBackup.Open(ctx, n, request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Close() }() // discard unread messages
	for stream.Receive() {
		if _, err := w.Write(stream.Msg().Data); err != nil {
			return err, nil
		}
	}
	return nil, stream.Err()
}
