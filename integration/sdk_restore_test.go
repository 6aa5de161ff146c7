package integration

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

// sdkRestorable is a cluster of one that the tests of an SDK may restore.
type sdkRestorable struct {
	cluster *cluster.Cluster
	backup  string
	token   string // is valid in each epoch
}

func newSDKRestorable(t *testing.T) *sdkRestorable {
	t.Helper()
	r := &sdkRestorable{cluster: start(t, 1), backup: filepath.Join(t.TempDir(), "backup.edri")}
	url := r.cluster.URLs()[0]
	r.token = edri(t, url, nil, "tokens", "create", "sdk").stdout
	edri(t, url, nil, "roles", "bind", "token/sdk", "admin")
	edri(t, url, nil, "backup", r.backup)
	return r
}

// restore takes the cluster back to its beginning, and writes its URL and the token.
func (r *sdkRestorable) restore(ctx context.Context, w io.Writer) error {
	n := r.cluster.Nodes()[0]
	if err := errors.Join(n.Kill(), os.RemoveAll(n.DataDir)); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, r.cluster.Edri(), "restore", r.backup, "--data-dir", n.DataDir, "--node-id", n.Name, "--raft-advertise", n.Raft)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("restore: %w: %s", err, out)
	}
	if err := errors.Join(r.cluster.StartAll(ctx), r.cluster.WaitReady(ctx)); err != nil {
		return err
	}
	_, err := fmt.Fprint(w, n.URL(), " ", r.token)
	return err
}
