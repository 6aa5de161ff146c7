package health

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
)

const (
	// The round-trip time to a node is the shortest duration of the last tripSamples health checks. Load and new
	// connections can make a single check slow, so the time counts as unknown until minTripSamples checks are done.
	tripSamples    = 60
	minTripSamples = 3
	// TripsPerTimeout is how many network round trips should fit into each of Raft's timeouts. The leader sends a
	// heartbeat only after the previous heartbeat was answered. Replacing a TLS connection takes three more round
	// trips.
	TripsPerTimeout = 6
)

// addTrip records how long a node took to answer a health check. It keeps the last tripSamples durations.
func (r *Report) addTrip(took time.Duration) {
	r.trips = slices.Concat(r.trips[max(0, len(r.trips)+1-tripSamples):], []time.Duration{took})
}

// checkDistances publishes the network round-trip times to the other nodes, for use within this node. For a node that
// is down, it keeps the last measured time. The election after a leader's crash needs that time.
func (h *Health) checkDistances(servers []raft.Server, reports map[raft.ServerID]Report) {
	byMember := map[raft.ServerID]time.Duration{}
	for member, r := range reports {
		if len(r.trips) >= minTripSamples {
			byMember[member] = slices.Min(r.trips)
		}
	}
	h.Distances.ByMember.Store(&byMember)
	var voters int
	var answering []raft.ServerID
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == h.ServerID || time.Since(reports[s.ID].at) < peercall.PulseFresh {
			answering = append(answering, s.ID)
		}
	}
	h.Distances.Quorum.Store(int64(h.Distances.ToNearest(voters/2+1, answering)))
}

// RoundTrips returns the network round-trip times that this node has measured, and the times that the other members
// have reported.
func (h *Health) RoundTrips(servers []raft.Server, reports map[raft.ServerID]Report) (list []RoundTrip) {
	for _, from := range servers {
		measured := reports[from.ID].roundTrips
		if from.ID == h.ServerID {
			measured = h.Distances.All()
		}
		for _, to := range servers {
			if took, known := measured[to.ID]; known {
				list = append(list, RoundTrip{string(from.ID), string(to.ID), took})
			}
		}
	}
	return list
}

// RoundTrip has the fields of consensus.RoundTrip, which explains them.
type RoundTrip struct {
	From, To string
	Time     time.Duration
}
