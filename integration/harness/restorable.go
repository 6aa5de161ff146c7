package harness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/integration/cluster"
)

// Restorable is a cluster of one that the tests of an SDK may restore.
type Restorable struct {
	Cluster *cluster.Cluster
	Backup  string
	token   string // is valid in each epoch
}

func NewRestorable(t *testing.T) *Restorable {
	t.Helper()
	r := &Restorable{Cluster: Start(t, 1), Backup: filepath.Join(t.TempDir(), "backup.edri")}
	url := r.Cluster.URLs()[0]
	r.token = Edri(t, url, nil, "tokens", "create", "sdk").Stdout
	Edri(t, url, nil, "roles", "bind", "token/sdk", "admin")
	Edri(t, url, nil, "backup", r.Backup)
	return r
}

// Restore takes the cluster back to its beginning, and writes its URL and the token.
func (r *Restorable) Restore(ctx context.Context, w io.Writer) error {
	n := r.Cluster.Nodes()[0]
	if err := errors.Join(n.Kill(), os.RemoveAll(n.DataDir)); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, r.Cluster.Edri(), "restore", r.Backup, "--data-dir", n.DataDir, "--node-id", n.Name, "--raft-advertise", n.Raft)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("restore: %w: %s", err, out)
	}
	if err := errors.Join(r.Cluster.StartAll(ctx), r.Cluster.WaitReady(ctx)); err != nil {
		return err
	}
	_, err := fmt.Fprint(w, n.URL(), " ", r.token)
	return err
}
