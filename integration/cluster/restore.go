package cluster

import (
	"context"
	"fmt"
	"os/exec"
)

// Restore runs edri restore for a node whose data directory is empty. args name the backup or the archive.
func (c *Cluster) Restore(ctx context.Context, n *Node, args ...string) error {
	args = append([]string{"restore", "--quiet", "--data-dir", n.DataDir, "--node-id", n.Name, "--raft-advertise", n.Raft}, args...)
	if out, err := exec.CommandContext(ctx, c.Edri(), args...).CombinedOutput(); err != nil {
		return fmt.Errorf("restore %s: %w: %s", n.Name, err, out)
	}
	return nil
}
