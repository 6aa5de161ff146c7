package consensus

import (
	"time"
)

const (
	// How often a node compares its addresses in the state with its real ones, and how
	// often the leader looks for idle sessions.
	advertiseInterval = time.Second
	sessionInterval   = 10 * time.Second
	// How often the leader applies retention.
	retentionInterval = time.Second
)

// maintain does the periodic work: it gives up submissions that nobody will answer,
// tells the cluster this node's addresses, and on the leader ends idle sessions and
// applies retention.
func (n *Node) maintain() {
	defer n.tasks.Done()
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
			n.leader.expireSessions()
			if err := n.files.staged.expire(time.Now(), stagedTTL); err != nil {
				n.logger.Warn("staged segments were not removed", "error", err)
			}
		case <-retention.C:
			n.leader.retain()
			n.leader.applyRetentionRules()
			n.leader.dropStreams()
		case <-n.closing:
			return
		}
	}
}
