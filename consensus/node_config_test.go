package consensus

import (
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
)

// Without these settings of Raft, the node's own replacements for it would be undone: the
// state is newer than any snapshot when a node starts, entries in a buffered channel are
// never answered when Raft stops, and Raft's own trigger of snapshots counts entries.
func TestRaftLeavesToTheNodeWhatIsTheNodes(t *testing.T) {
	t.Parallel()
	c := (Config{}).raftConfig("n1-1")
	if !c.NoSnapshotRestoreOnStart {
		t.Error("Raft restores a snapshot at start, over a state that is newer")
	}
	if c.BatchApplyCh {
		t.Error("Raft keeps entries in a channel, of which some are never answered")
	}
	if usual := raft.DefaultConfig().SnapshotThreshold; c.SnapshotThreshold <= usual {
		t.Errorf("Raft takes snapshots by itself, every %d entries", c.SnapshotThreshold)
	}
}

// A first setting that apply refuses would leave a cluster with the default, and
// nobody told.
func TestNodeWithAWindowThatApplyRefusesDoesNotOpen(t *testing.T) {
	t.Parallel()
	_, err := Open(Config{
		Name: "n1", Dir: t.TempDir(), Peers: []Peer{{Name: "n1", Address: "127.0.0.1:1"}},
		Window: core.MaxWindow + 1, Fatal: func(int, error) {},
	})
	if err == nil || !strings.Contains(err.Error(), "Window is 10000001") {
		t.Errorf("got %v", err)
	}
}
