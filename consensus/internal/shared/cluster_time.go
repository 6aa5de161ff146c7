package shared

import (
	"slices"
	"sync/atomic"
	"time"
)

// Clocks computes the cluster's time, which is the median of the nodes' clocks. With two nodes it is the earlier
// clock, and a single node uses its own clock. So wrong clocks on a minority of the nodes cannot move the cluster's
// time forward or back.
//
// For each peer, clocks stores an anchor: the peer's clock minus this node's monotonic clock at the same moment.
// The peer's current time is its anchor plus the current monotonic clock. This node's wall clock is read on every
// call. If it jumps, the peers' times do not jump with it, so the median ignores the jump at once.
type Clocks struct {
	Own   func() time.Time
	began time.Time               // the monotonic clock counts from here
	Peers atomic.Pointer[[]int64] // each other voter's clock minus this node's monotonic clock, in nanoseconds
}

// Elapsed returns the nanoseconds since c.began, measured with the monotonic clock.
func (c *Clocks) Elapsed() int64 { return int64(time.Since(c.began)) }

// Now returns the time of the cluster in nanoseconds since 1970. A later call may return an earlier time.
func (c *Clocks) Now() int64 {
	var room [8]int64 // avoids a heap allocation
	list, elapsed := append(room[:0], c.Own().UnixNano()), c.Elapsed()
	for _, anchor := range *c.Peers.Load() {
		list = append(list, anchor+elapsed)
	}
	return median(list)
}

func newClocks(own func() time.Time) *Clocks {
	c := &Clocks{Own: own, began: time.Now()}
	c.Peers.Store(new([]int64))
	return c
}

// median sorts the list and returns its middle value. If the length is even, it returns the lower middle value.
func median(list []int64) int64 {
	slices.Sort(list)
	return list[(len(list)-1)/2]
}
