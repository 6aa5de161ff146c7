package consensus

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// Raft's follower looks for a silent leader only at random times, one to two heartbeat timeouts apart. So it may
// need three timeouts to notice a lost host, and an election needs a majority that has noticed. A follower
// therefore makes Raft look soon after the timeout is over. Raft still decides, and holds its pre-vote.
//
// The followers take turns in the order of their ids, a quarter of the timeout apart. If they stood
// at the same time, each could get one vote.

// promptElections has Raft check its leader when that leader has been silent until this follower's turn.
func (sc *succession) promptElections(r *raft.Raft) {
	defer sc.tasks.Done()
	changes := leaderChanges(r)
	for {
		var again <-chan time.Time
		if _, leader := r.LeaderWithID(); leader != "" && leader != sc.serverID {
			followers := slices.DeleteFunc(votersOf(r), func(id raft.ServerID) bool { return id == leader })
			turn := sc.heartbeat + sc.heartbeat/4*time.Duration(1+max(0, slices.Index(followers, sc.serverID)))
			left := turn - time.Since(r.LastContact())
			if left <= 0 {
				sc.checkLeader(r)
				left = turn
			}
			again = time.After(left)
		}
		select {
		case <-changes:
		case <-again:
		case <-sc.closing:
			return
		}
	}
}

// checkLeader makes Raft compare the leader's silence with the timeout now. Raft does so when the timeout gets shorter.
func (sc *succession) checkLeader(r *raft.Raft) {
	sc.reloading.Lock()
	defer sc.reloading.Unlock()
	settings := r.ReloadableConfig()
	longer := settings
	longer.HeartbeatTimeout++
	longer.ElectionTimeout++
	for _, c := range []raft.ReloadableConfig{longer, settings} {
		if err := r.ReloadConfig(c); err != nil {
			sc.logger.Warn("raft did not check its leader", "error", err)
		}
	}
}
