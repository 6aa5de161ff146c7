package health

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// MaxClockSkew is how far a node's clock may differ from the cluster's time before an alarm is raised.
	MaxClockSkew = 500 * time.Millisecond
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

// checkClocks stores the latest readings of the voters' clocks. It raises an alarm for each member whose clock is
// wrong, including this node.
func (h *Health) checkClocks(servers []raft.Server, reports map[raft.ServerID]Report) {
	now := time.Now()
	var anchors []int64
	for _, s := range servers {
		if r, ok := reports[s.ID]; ok && s.Suffrage == raft.Voter && r.knowsClock(now) {
			anchors = append(anchors, r.anchor)
		}
	}
	h.Clocks.Peers.Store(&anchors)
	var subjects []string
	for _, s := range servers {
		skew, known := h.clockSkew(s.ID, reports, now)
		subject := clockAlarm + string(s.ID)
		subjects = append(subjects, subject)
		switch {
		case known && skew.Abs() > MaxClockSkew:
			h.Alarms.Raise(subject, fmt.Sprintf("the clock of %s is off by %v", s.ID, skew.Round(time.Millisecond)))
		case known && skew.Abs() < clockSkewOver:
			h.Alarms.Clear(subject)
		}
	}
	h.Alarms.ClearOthers(clockAlarm, subjects)
}

const clockAlarm = "clock of " // the prefix of the key that identifies the alarm; a server id follows

// knowsClock reports whether this node has a recent reading of the other node's clock.
func (r *Report) knowsClock(now time.Time) bool {
	return !r.clockAt.IsZero() && now.Sub(r.clockAt) < maxClockAge
}

// clockSkew is how far a member's clock is ahead of the cluster's time.
func (h *Health) clockSkew(member raft.ServerID, reports map[raft.ServerID]Report, now time.Time) (skew time.Duration, known bool) {
	if member == h.ServerID {
		return time.Duration(h.Clocks.Own().UnixNano() - h.Clocks.Now()), true
	}
	r, ok := reports[member]
	if !ok || !r.knowsClock(now) {
		return 0, false
	}
	return time.Duration(r.anchor + h.Clocks.Elapsed() - h.Clocks.Now()), true
}

// AwaitClocks makes a new leader read the voters' clocks before it stamps any entry. Stamps never decrease, so one
// stamp from a fast clock would freeze the stamps until the real time catches up.
//
// Usually the node has already read the clocks as a follower. Otherwise it waits briefly for the clocks of all
// reachable voters, and longer for a majority of the clocks, counting its own.
func (h *Health) AwaitClocks(r *raft.Raft) {
	began := time.Now()
	h.pulseSoon()
	for r.State() == raft.Leader {
		news := h.Reports.watch()
		servers := r.GetConfiguration().Configuration().Servers
		reports := h.Reports.All()
		voters, known, down := h.countClocks(servers, reports, began)
		patience := clockPatience
		if known > voters/2 {
			patience = allClocksPatience + h.Distances.ToFarthest()
			if known+down == voters {
				patience = 0
			}
		}
		h.checkClocks(servers, reports)
		left := patience - time.Since(began)
		if left <= 0 {
			h.Logger.Info("leading with clocks", "known", known, "voters", voters)
			return
		}
		select {
		case <-news:
		case <-time.After(min(left, askClocksAgain)):
			h.pulseSoon()
		case <-h.Closing:
			return
		}
	}
}

// countClocks returns the number of voters, and how many of them have a known clock. The third result counts the
// remaining voters that have failed to answer since the given time.
func (h *Health) countClocks(servers []raft.Server, reports map[raft.ServerID]Report, since time.Time) (voters, known, down int) {
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		switch r, ok := reports[s.ID]; {
		case s.ID == h.ServerID || ok && r.knowsClock(time.Now()):
			known++
		case ok && r.failed.After(since):
			down++
		}
	}
	return voters, known, down
}
