package consensus

import (
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// The round-trip time to a node is the shortest duration of the last tripSamples health checks. Load and new
	// connections can make a single check slow, so the time counts as unknown until minTripSamples checks are done.
	tripSamples    = 60
	minTripSamples = 3
	// tripsPerTimeout is how many network round trips should fit into each of Raft's timeouts. The leader sends a
	// heartbeat only after the previous heartbeat was answered. Replacing a TLS connection takes three more round
	// trips.
	tripsPerTimeout = 6
)

// RoundTrip is the network's round-trip time between two cluster members, as measured by the member From.
type RoundTrip struct {
	From, To string // server ids
	Time     time.Duration
}

// addTrip records how long a node took to answer a health check. It keeps the last tripSamples durations.
func (r *report) addTrip(took time.Duration) {
	r.trips = slices.Concat(r.trips[max(0, len(r.trips)+1-tripSamples):], []time.Duration{took})
}

// checkDistances publishes the network round-trip times to the other nodes, for use within this node. For a node that
// is down, it keeps the last measured time. The election after a leader's crash needs that time.
func (h *health) checkDistances(servers []raft.Server, reports map[raft.ServerID]report) {
	byMember := map[raft.ServerID]time.Duration{}
	for member, r := range reports {
		if len(r.trips) >= minTripSamples {
			byMember[member] = slices.Min(r.trips)
		}
	}
	h.distances.byMember.Store(&byMember)
	var voters int
	var answering []raft.ServerID
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == h.serverID || time.Since(reports[s.ID].at) < pulseFresh {
			answering = append(answering, s.ID)
		}
	}
	h.distances.quorum.Store(int64(h.distances.toNearest(voters/2+1, answering)))
}

// roundTrips returns the network round-trip times that this node has measured, and the times that the other members
// have reported.
func (h *health) roundTrips(servers []raft.Server, reports map[raft.ServerID]report) (list []trip) {
	for _, from := range servers {
		measured := reports[from.ID].roundTrips
		if from.ID == h.serverID {
			measured = h.distances.all()
		}
		for _, to := range servers {
			if took, known := measured[to.ID]; known {
				list = append(list, trip{string(from.ID), string(to.ID), took})
			}
		}
	}
	return list
}

// timeoutWarnings returns a warning if this node's timeouts are too short for the longest round trip.
func (c *Config) timeoutWarnings(trips []RoundTrip) []string {
	var longest time.Duration
	for _, trip := range trips {
		longest = max(longest, trip.Time)
	}
	shortest, needed := min(c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout), tripsPerTimeout*longest
	if shortest >= needed {
		return nil
	}
	const step = 500 * time.Millisecond
	return []string{fmt.Sprintf("a timeout of %v is too short for round trips of %v, so brief delays can cause elections; "+
		"set heartbeat-timeout and election-timeout to %v and lease-timeout to auto on every node",
		shortest, longest.Round(time.Millisecond), needed.Truncate(step)+step)}
}

// trip has the fields of consensus.RoundTrip, which explains them.
type trip struct {
	From, To string
	Time     time.Duration
}
