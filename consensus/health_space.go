package consensus

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/event"
)

const spaceAlarm = "disk of " // and a server id

// spaceOf is how the disks of the voters are.
type spaceOf struct {
	voters  int
	keeping []raft.Server // those known to keep their reserve, this node aside
	self    bool          // this node keeps its own
	low     []string      // those who do not, each with its numbers
	asked   bool          // one of the others will tell in a moment how its disk is now
}

// checkSpace decides whether writes are admitted here. A full disk stops a node
// for good, and with a majority of them the cluster; so writes end while fewer
// than a majority of the voters, the leader among them, keep their reserve. The
// reserve lets truncation of the log, snapshots, retention and the cluster's own
// commands go on.
//
// If no disk is low, nothing is refused, even if voters are unreachable: that is Raft's
// to decide. If one is low, a silent voter does not count as one that has space.
//
// While answers are on their way, the last decision holds: this node knows at once that
// its own disk is full, but of the others only their state of a second ago.
func (h *health) checkSpace(servers []raft.Server, reports map[raft.ServerID]report) {
	space := h.space(servers, reports)
	if len(space.low) > 0 && space.asked {
		return
	}
	switch {
	case len(space.low) == 0, space.self && space.enough():
		h.writes.refuseStoring(nil)
	case !space.self && space.enough() && h.handover.mayOffer(space.keeping):
		h.writes.refuseStoring(event.Errorf(event.CodeUnavailable, "the leader hands over to a node with free disk space: %s", space))
		if h.leads() && time.Since(h.lastCheck.offered) >= pulseInterval {
			h.handover.offerSoon(space.keeping)
			h.lastCheck.offered = time.Now()
		}
	default:
		h.writes.refuseStoring(event.Errorf(event.CodeNoSpace, "too little disk space, writes are refused until there is more: %s", space))
	}
}

// enough reports whether a majority of the voters keeps its reserve: this node
// among them, or without it.
func (s *spaceOf) enough() bool {
	keeping := len(s.keeping)
	if s.self {
		keeping++
	}
	return keeping > s.voters/2
}

// String says who has too little.
func (s *spaceOf) String() string { return strings.Join(s.low, "; ") }

// space counts the voters that keep their reserve, and raises the alarms of those
// members that do not.
func (h *health) space(servers []raft.Server, reports map[raft.ServerID]report) *spaceOf {
	s := &spaceOf{self: !h.disk.latest.Load().low()}
	now := time.Now()
	var subjects []string
	for _, server := range servers {
		r := reports[server.ID]
		disk, fresh := r.disk, now.Sub(r.at) < pulseFresh
		if server.ID == h.serverID {
			disk, fresh = *h.disk.latest.Load(), true
		}
		if disk.low() {
			what := fmt.Sprintf("%s has %d MiB free, %s", server.ID, disk.free>>20, disk.shortage())
			subject := spaceAlarm + string(server.ID)
			subjects = append(subjects, subject)
			h.alarms.raise(subject, what)
			if server.Suffrage == raft.Voter {
				s.low = append(s.low, what)
			}
		}
		if server.Suffrage != raft.Voter {
			continue
		}
		s.voters++
		s.asked = s.asked || !r.asked.IsZero() && now.Sub(r.asked) < pulseInterval
		if server.ID != h.serverID && fresh && !disk.low() {
			s.keeping = append(s.keeping, server)
		}
	}
	h.alarms.clearOthers(spaceAlarm, subjects)
	// One whose disk stalls is the last to hand leadership to.
	slices.SortStableFunc(s.keeping, func(a, b raft.Server) int {
		return boolOrder(reports[a.ID].stalled) - boolOrder(reports[b.ID].stalled)
	})
	return s
}

func boolOrder(b bool) int {
	if b {
		return 1
	}
	return 0
}
