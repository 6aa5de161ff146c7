package shared

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// These constants reduce latency if the round trip to a majority of the voters is long. The leader then sends the next
// Raft entry before earlier entries are answered. It does the same with its leadership checks for reads.
//
// It starts at most startsPerTrip entries or checks in each round trip, at least minStartGap apart. On average, a write
// or a read then waits 1/32 of a round trip before it is sent.
const (
	startsPerTrip = 16
	minStartGap   = time.Millisecond
)

// Distances holds the round-trip times from this node to the other members. The health checks measure them. The times
// only decide how long the node waits, so a wrong time costs speed, but never safety. The zero value knows no member.
type Distances struct {
	ByMember atomic.Pointer[map[raft.ServerID]time.Duration] // the map is replaced as a whole, never modified
	Quorum   atomic.Int64                                    // nanoseconds until a majority of the voters has answered
}

// All returns the known round-trip times to the other nodes. The caller must not change the map.
func (d *Distances) All() map[raft.ServerID]time.Duration {
	if byMember := d.ByMember.Load(); byMember != nil {
		return *byMember
	}
	return nil
}

// To returns the round-trip time to a cluster member, or 0 if it is unknown.
func (d *Distances) To(member raft.ServerID) time.Duration { return d.All()[member] }

// ToQuorum returns the time in which a majority of the voters can answer this node.
func (d *Distances) ToQuorum() time.Duration { return time.Duration(d.Quorum.Load()) }

// ToNearest returns the round-trip time to the nth nearest of the cluster members, or 0 if there are fewer than n.
func (d *Distances) ToNearest(n int, members []raft.ServerID) time.Duration {
	if len(members) < n {
		return 0
	}
	trips := make([]time.Duration, len(members))
	for i, member := range members {
		trips[i] = d.To(member)
	}
	slices.Sort(trips)
	return trips[n-1]
}

// ToFarthest returns the longest round-trip time to a cluster member.
func (d *Distances) ToFarthest() (longest time.Duration) {
	for _, trip := range d.All() {
		longest = max(longest, trip)
	}
	return longest
}

// Overlap says how much the leader may send while it waits for a majority of the voters to answer. It returns the
// number of extra Raft entries that may start within one round trip, and the time between two starts. Leadership checks
// for reads use the same limits. The count is 0 if the round trip is shorter than minStartGap.
func (d *Distances) Overlap() (count int, gap time.Duration) {
	trip := d.ToQuorum()
	gap = max(trip/startsPerTrip, minStartGap)
	return int(trip / gap), gap
}
