package consensus

import (
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
)

// HasIdentity reports whether a node was started in a data directory before.
func HasIdentity(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, datadir.IdentityFile))
	return err == nil
}

// confirmIdentity verifies this node's id if the identity file has no checksum. It gets the ids in the state. If
// this node's id is there, confirmIdentity rewrites the file with a checksum.
func (n *Node) confirmIdentity(id datadir.Identity, servers []raft.ServerID) error {
	if id.Checked {
		return nil
	}
	known, err := id.Confirm(n.cfg.Dir, servers)
	switch {
	case err != nil:
		return err
	case id.Name != n.cfg.Name:
		return id.Foreign(n.cfg.Dir, n.cfg.Name)
	case known:
		return id.Write(n.cfg.Seam, n.cfg.Dir)
	}
	return nil
}
