package host

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// The leader keeps the runs of a host that it has lost for 2 s. So a host that is cut off sends a worker with
// attempts to the next host well before that. Other workers stay: they would only interrupt their handlers.

const (
	cutOffLook = 250 * time.Millisecond
	// cutOffLooks outlast an ordinary election.
	cutOffLooks = 4
)

// Member is a cluster as one of its nodes sees it. A node misses its leader long before a session breaks.
type Member interface{ HasLeader() bool }

// watchCluster ends the connection if the host is cut off while the SDK keeps attempts.
func (c *conn) watchCluster(cluster workflows.Cluster) {
	member, isMember := cluster.(Member)
	ticker := time.NewTicker(cutOffLook)
	defer ticker.Stop()
	looks := cutOffLooks / 2 // the worker may have lost time at another host already
	for {
		select {
		case <-c.life.Done():
			return
		case <-ticker.C:
		}
		c.mu.Lock()
		attempts, brings, sessions := c.attempts, c.takesHeld || len(c.held) > 0, len(c.sessions)
		c.mu.Unlock()
		if isMember && !member.HasLeader() || attempts > 0 && sessions == 0 {
			looks++
		} else {
			looks = 0
		}
		if looks >= cutOffLooks && (attempts > 0 || brings) {
			c.end(event.Errorf(event.CodeUnavailable, "the host does not reach a leader; take the running steps to another host"))
		}
	}
}
