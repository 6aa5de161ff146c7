package consensus

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// maxClockSkew is how far a node's clock may differ from the cluster's time before an alarm is raised.
	maxClockSkew = 500 * time.Millisecond
	// The alarm about a wrong clock ends when that clock is within clockSkewOver of the cluster's time again.
	clockSkewOver = 400 * time.Millisecond
	// A clock reading is ignored if its measurement error exceeds maxClockError.
	maxClockError = 250 * time.Millisecond
	// A clock reading expires after maxClockAge. Until then, the peer's clock is assumed to advance like this
	// node's monotonic clock, which is accurate to milliseconds over that time. So a peer's clock still counts
	// while the peer restarts.
	maxClockAge = time.Minute
	// A new leader waits up to clockPatience to read the clocks of a majority of the voters, and up to
	// allClocksPatience to read all of them.
	clockPatience     = time.Second
	allClocksPatience = 250 * time.Millisecond
	askClocksAgain    = 50 * time.Millisecond
)

// clocks computes the cluster's time, which is the median of the nodes' clocks. With two nodes it is the earlier
// clock, and a single node uses its own clock. So wrong clocks on a minority of the nodes cannot move the cluster's
// time forward or back.
//
// For each peer, clocks stores an anchor: the peer's clock minus this node's monotonic clock at the same moment.
// The peer's current time is its anchor plus the current monotonic clock. This node's wall clock is read on every
// call. If it jumps, the peers' times do not jump with it, so the median ignores the jump at once.
type clocks struct {
	own   func() time.Time
	began time.Time               // the monotonic clock counts from here
	peers atomic.Pointer[[]int64] // each other voter's clock minus this node's monotonic clock, in nanoseconds
}

func newClocks(own func() time.Time) *clocks {
	c := &clocks{own: own, began: time.Now()}
	c.peers.Store(new([]int64))
	return c
}

// elapsed returns the nanoseconds since c.began, measured with the monotonic clock.
func (c *clocks) elapsed() int64 { return int64(time.Since(c.began)) }

// now returns the time of the cluster in nanoseconds since 1970. A later call may return an earlier time.
func (c *clocks) now() int64 {
	var room [8]int64 // avoids a heap allocation
	list, elapsed := append(room[:0], c.own().UnixNano()), c.elapsed()
	for _, anchor := range *c.peers.Load() {
		list = append(list, anchor+elapsed)
	}
	return median(list)
}

// median sorts the list and returns its middle value. If the length is even, it returns the lower middle value.
func median(list []int64) int64 {
	slices.Sort(list)
	return list[(len(list)-1)/2]
}

// checkClocks stores the latest readings of the voters' clocks. It raises an alarm for each member whose clock is
// wrong, including this node.
func (h *health) checkClocks(servers []raft.Server, reports map[raft.ServerID]report) {
	now := time.Now()
	var anchors []int64
	for _, s := range servers {
		if r, ok := reports[s.ID]; ok && s.Suffrage == raft.Voter && r.knowsClock(now) {
			anchors = append(anchors, r.anchor)
		}
	}
	h.clocks.peers.Store(&anchors)
	var subjects []string
	for _, s := range servers {
		skew, known := h.clockSkew(s.ID, reports, now)
		subject := clockAlarm + string(s.ID)
		subjects = append(subjects, subject)
		switch {
		case known && skew.Abs() > maxClockSkew:
			h.alarms.raise(subject, fmt.Sprintf("the clock of %s is off by %v", s.ID, skew.Round(time.Millisecond)))
		case known && skew.Abs() < clockSkewOver:
			h.alarms.clear(subject)
		}
	}
	h.alarms.clearOthers(clockAlarm, subjects)
}

const clockAlarm = "clock of " // the prefix of the key that identifies the alarm; a server id follows

// knowsClock reports whether this node has a recent reading of the other node's clock.
func (r *report) knowsClock(now time.Time) bool {
	return !r.clockAt.IsZero() && now.Sub(r.clockAt) < maxClockAge
}

// clockSkew is how far a member's clock is ahead of the cluster's time.
func (h *health) clockSkew(member raft.ServerID, reports map[raft.ServerID]report, now time.Time) (skew time.Duration, known bool) {
	if member == h.serverID {
		return time.Duration(h.clocks.own().UnixNano() - h.clocks.now()), true
	}
	r, ok := reports[member]
	if !ok || !r.knowsClock(now) {
		return 0, false
	}
	return time.Duration(r.anchor + h.clocks.elapsed() - h.clocks.now()), true
}

// awaitClocks makes a new leader read the voters' clocks before it stamps any entry. Stamps never decrease, so one
// stamp from a fast clock would freeze the stamps until the real time catches up.
//
// Usually the node has already read the clocks as a follower. Otherwise it waits briefly for the clocks of all
// reachable voters, and longer for a majority of the clocks, counting its own.
func (h *health) awaitClocks(r *raft.Raft) {
	began := time.Now()
	h.pulseSoon()
	for r.State() == raft.Leader {
		news := h.reports.watch()
		servers := r.GetConfiguration().Configuration().Servers
		reports := h.reports.all()
		voters, known, down := h.countClocks(servers, reports, began)
		patience := clockPatience
		if known > voters/2 {
			patience = allClocksPatience + h.distances.toFarthest()
			if known+down == voters {
				patience = 0
			}
		}
		h.checkClocks(servers, reports)
		left := patience - time.Since(began)
		if left <= 0 {
			h.logger.Info("leading with clocks", "known", known, "voters", voters)
			return
		}
		select {
		case <-news:
		case <-time.After(min(left, askClocksAgain)):
			h.pulseSoon()
		case <-h.closing:
			return
		}
	}
}

// countClocks returns the number of voters, and how many of them have a known clock. The third result counts the
// remaining voters that have failed to answer since the given time.
func (h *health) countClocks(servers []raft.Server, reports map[raft.ServerID]report, since time.Time) (voters, known, down int) {
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		switch r, ok := reports[s.ID]; {
		case s.ID == h.serverID || ok && r.knowsClock(time.Now()):
			known++
		case ok && r.failed.After(since):
			down++
		}
	}
	return voters, known, down
}
