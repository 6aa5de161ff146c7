package consensus

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// If the quorum is distant, the leader starts a new entry or read round before the earlier ones are answered.
// It starts at most startsPerTrip of them in each round trip, and at least minStartGap apart. Waiting for
// a start then adds a thirty-second of a round trip on average.
const (
	startsPerTrip = 16
	minStartGap   = time.Millisecond
)

// distances holds the round-trip times from this node to the other members. health measures them.
// They only decide how long the node waits, so a wrong time costs speed, but never safety.
// The zero value knows no member.
type distances struct {
	byMember atomic.Pointer[map[raft.ServerID]time.Duration] // the map is replaced as a whole, never modified
	quorum   atomic.Int64                                    // nanoseconds until a majority of the voters has answered
}

// all returns the times that are known. The caller must not change the map.
func (d *distances) all() map[raft.ServerID]time.Duration {
	if byMember := d.byMember.Load(); byMember != nil {
		return *byMember
	}
	return nil
}

// to returns the round-trip time to a member, or 0 if it is unknown.
func (d *distances) to(member raft.ServerID) time.Duration { return d.all()[member] }

// toQuorum returns the time in which a majority of the voters can answer this node.
func (d *distances) toQuorum() time.Duration { return time.Duration(d.quorum.Load()) }

// toNearest returns the round-trip time to the nth nearest of the members, or 0 if there are fewer than n.
func (d *distances) toNearest(n int, members []raft.ServerID) time.Duration {
	if len(members) < n {
		return 0
	}
	trips := make([]time.Duration, len(members))
	for i, member := range members {
		trips[i] = d.to(member)
	}
	slices.Sort(trips)
	return trips[n-1]
}

// toFarthest returns the longest round-trip time to a member.
func (d *distances) toFarthest() (longest time.Duration) {
	for _, trip := range d.all() {
		longest = max(longest, trip)
	}
	return longest
}

// overlap returns how many further entries or read rounds fit into the round trip to the quorum, and
// the time between their starts. The count is 0 if the quorum is near.
func (d *distances) overlap() (count int, gap time.Duration) {
	trip := d.toQuorum()
	gap = max(trip/startsPerTrip, minStartGap)
	return int(trip / gap), gap
}
