package consensus

import (
	"time"

	"github.com/edri-io/edri/consensus/internal/snapshot"
)

const (
	// advertiseInterval is how often a node checks that the replicated state has its current addresses. sessionInterval
	// is how often the leader looks for idle client sessions.
	advertiseInterval = time.Second
	sessionInterval   = 10 * time.Second
	// retentionInterval is how often the leader looks for old events to delete.
	retentionInterval = time.Second
)

// maintain does the node's periodic work. It times out commits that have waited too long for their result, and tells
// the cluster this node's addresses. On the leader it also ends idle client sessions and applies retention.
func (n *Node) maintain() {
	defer n.env.Tasks.Done()
	addresses := time.NewTicker(advertiseInterval)
	defer addresses.Stop()
	sessions := time.NewTicker(sessionInterval)
	defer sessions.Stop()
	retention := time.NewTicker(retentionInterval)
	defer retention.Stop()
	for {
		select {
		case <-addresses.C:
			n.writes.waiters.expire(time.Now())
			n.members.advertise()
		case <-sessions.C:
			n.leader.ExpireSessions()
			if err := n.files.Staged.Expire(time.Now(), snapshot.StagedTTL); err != nil {
				n.env.Logger.Warn("staged segments were not removed", "error", err)
			}
		case <-retention.C:
			n.leader.Retain()
			n.leader.ApplyRetentionRules()
			n.leader.DropStreams()
		case <-n.env.Closing:
			return
		}
	}
}
