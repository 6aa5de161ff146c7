package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/event"
)

const spaceAlarm = "disk of " // the prefix of the alarm's key; a server id follows

// voterSpace summarizes the free disk space of the voters.
type voterSpace struct {
	voters  int
	keeping []raft.Server // the other voters that are known to have enough free disk space
	self    bool          // this node has enough free disk space
	low     []string      // a description of each voter that is low on space
	asked   bool          // a newer report from another voter is expected soon
}

// checkSpace decides whether this node admits writes. A full disk stops a node, and full disks on a majority stop the
// cluster. So writes are refused unless a majority of the voters, including the leader, have a minimum of free disk
// space. This reserve leaves room for log truncation, snapshots, retention and the cluster's own commands.
//
// If no disk is low, checkSpace refuses nothing, and leaves unreachable voters to Raft. If any disk is low, an
// unreachable voter counts as having no space.
//
// While this node waits for newer health reports, the last decision stays. This node knows at once that its own disk is
// full, but its data about the other disks is a second old.
func (h *Health) checkSpace(servers []raft.Server, reports map[raft.ServerID]Report) {
	space := h.space(servers, reports)
	if len(space.low) > 0 && space.asked {
		return
	}
	switch {
	case len(space.low) == 0, space.self && space.enough():
		h.writes.RefuseStoring(nil)
	case !space.self && space.enough() && h.handover.MayOffer(space.keeping):
		h.writes.RefuseStoring(event.Errorf(event.CodeUnavailable, "the leader hands over to a node with free disk space: %s", space))
		if h.Leads() && time.Since(h.lastCheck.offered) >= peercall.PulseInterval {
			h.handover.OfferSoon(space.keeping)
			h.lastCheck.offered = time.Now()
		}
	default:
		h.writes.RefuseStoring(event.Errorf(event.CodeNoSpace, "too little disk space, writes are refused until there is more: %s", space))
	}
}

// LosesSpace says why making a joining node a voter could stop writes: the voters with enough free disk space would
// lose their majority. It returns "" if there is no such risk.
func (h *Health) LosesSpace(servers []raft.Server, joining raft.ServerID) string {
	reports := h.Reports.All()
	keeping := 0
	for _, server := range servers {
		r := reports[server.ID]
		disk, fresh := r.disk, time.Since(r.at) < peercall.PulseFresh
		if server.ID == h.ServerID {
			disk, fresh = *h.Disk.Latest.Load(), true
		}
		if server.Suffrage == raft.Voter && fresh && !disk.Low() {
			keeping++
		}
	}
	all, r := shared.CountVoters(servers), reports[joining]
	switch {
	case keeping <= all/2, keeping > (all+1)/2: // one more voter with a full disk would change nothing
		return ""
	case r.at.IsZero():
		h.pulseSoon()
		return fmt.Sprintf("the free disk space of %s is not known yet", joining)
	case r.disk.Low():
		return fmt.Sprintf("%s has %d MiB free, %s", joining, r.disk.Free>>20, r.disk.Shortage())
	}
	return ""
}

// enough reports whether a majority of the voters have the required free disk space. This node need not be among them.
func (s *voterSpace) enough() bool {
	keeping := len(s.keeping)
	if s.self {
		keeping++
	}
	return keeping > s.voters/2
}

// String describes the voters that are low on space.
func (s *voterSpace) String() string { return strings.Join(s.low, "; ") }

// space counts the voters that have the required free disk space, and raises an alarm for each member that is low on
// space.
func (h *Health) space(servers []raft.Server, reports map[raft.ServerID]Report) *voterSpace {
	s := &voterSpace{self: !h.Disk.Latest.Load().Low()}
	now := time.Now()
	var subjects []string
	for _, server := range servers {
		r := reports[server.ID]
		disk, fresh := r.disk, now.Sub(r.at) < peercall.PulseFresh
		if server.ID == h.ServerID {
			disk, fresh = *h.Disk.Latest.Load(), true
		}
		if disk.Low() {
			what := fmt.Sprintf("%s has %d MiB free, %s", server.ID, disk.Free>>20, disk.Shortage())
			subject := spaceAlarm + string(server.ID)
			subjects = append(subjects, subject)
			h.Alarms.Raise(subject, what)
			if server.Suffrage == raft.Voter {
				s.low = append(s.low, what)
			}
		}
		if server.Suffrage != raft.Voter {
			continue
		}
		s.voters++
		s.asked = s.asked || !r.asked.IsZero() && now.Sub(r.asked) < peercall.PulseInterval
		if server.ID != h.ServerID && fresh && !disk.Low() {
			s.keeping = append(s.keeping, server)
		}
	}
	h.Alarms.ClearOthers(spaceAlarm, subjects)
	// A node with a stalled disk is the last choice for the next leader.
	slices.SortStableFunc(s.keeping, func(a, b raft.Server) int {
		return shared.BoolOrder(reports[a.ID].stalled) - shared.BoolOrder(reports[b.ID].stalled)
	})
	return s
}
