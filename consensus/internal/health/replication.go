package health

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
)

// replicationPatience is how long a member's log may make no progress, while the member answers heartbeats, before the
// leader raises an alarm.
const replicationPatience = 10 * time.Second

// followers tracks, on the leader, how far each member's log has grown. Raft sends entries and heartbeats in separate
// goroutines. So replication to one member can be stuck without anyone noticing, as long as the others form a majority.
// The next failure of a node would then stop the cluster. Only Health.Run uses this type.
type followers struct {
	byMember map[raft.ServerID]matched
}

// matched records how far a follower's log matched the leader's log when the follower last made progress.
type matched struct {
	match  uint64
	behind uint64 // the leader's commit index at that time, which the member must reach
	since  time.Time
}

const replicationAlarm = "replication to " // the prefix of the alarm's key; a server id follows

// checkReplication raises an alarm for each cluster member that answers heartbeats but receives no entries. It ignores
// members that do not answer, because they are simply down. That time does not count after their return.
func (h *Health) checkReplication(r *raft.Raft, servers []raft.Server) {
	if r.State() != raft.Leader {
		h.lastCheck.followers.byMember = nil
		h.Alarms.ClearOthers(replicationAlarm, nil)
		return
	}
	now, commit := time.Now(), r.CommitIndex()
	// During a snapshot transfer, the receiver's log is not expected to grow.
	waits := h.logHeld()
	var stuck []string
	members := make(map[raft.ServerID]matched, len(servers))
	for _, s := range servers {
		if s.ID == h.ServerID {
			continue
		}
		m, known := h.lastCheck.followers.byMember[s.ID]
		match := h.peers.Match(s.ID)
		answers := now.Sub(h.peers.LastAck(s.ID)) < peercall.PulseFresh
		if !known || !answers || waits || match != m.match || match >= m.behind {
			m = matched{match, commit, now}
		}
		members[s.ID] = m
		if now.Sub(m.since) < replicationPatience {
			continue
		}
		subject := replicationAlarm + string(s.ID)
		stuck = append(stuck, subject)
		h.Alarms.Raise(subject, fmt.Sprintf("%s answers heartbeats, but its log has been stuck at entry %d of %d for %v",
			s.ID, match, commit, now.Sub(m.since).Round(time.Second)))
	}
	h.lastCheck.followers.byMember = members
	h.Alarms.ClearOthers(replicationAlarm, stuck)
}
