package consensus

import (
	"context"
	"fmt"
	"net"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/feature"
)

// admit refuses a node that was removed from the cluster, for all but its introduction, by
// which it learns of that. A node that this one does not know is let in: this one may lag
// behind, and must hear of a new leader by its calls.
func (ms *members) admit(from raft.ServerID) error {
	view := ms.core.View()
	defer view.Close()
	row, err := view.Member(string(from))
	if err == nil && row.Removed {
		err = fmt.Errorf("%s was removed from the cluster", from)
	}
	return err
}

// has reports whether a server is in the newest configuration that this node knows. The
// leader's is the newest of all.
func (ms *members) has(id raft.ServerID) bool {
	for _, s := range ms.raft.Load().GetConfiguration().Configuration().Servers {
		if s.ID == id {
			return true
		}
	}
	return false
}

// ReachesAPIs reports whether DialAPI reaches every member. Members of earlier versions are
// called at their URLs.
func (n *Node) ReachesAPIs() bool { return n.core.Load().FeatureLevel() >= feature.APIOverRaftPort }

// DialAPI opens a connection to the API of another member, over its raft port.
func (n *Node) DialAPI(ctx context.Context, serverID string) (net.Conn, error) {
	return n.peers.DialAPI(ctx, raft.ServerID(serverID))
}
