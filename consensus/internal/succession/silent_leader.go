package succession

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// In the Raft library, a follower checks for a silent leader at random intervals of one to two heartbeat timeouts.
// So it may need three timeouts to notice a failed host, and an election succeeds only after a majority has
// noticed. A follower therefore triggers the check soon after the timeout expires. Raft still makes the decision
// and runs its pre-vote.
//
// The followers take turns in the order of their ids, a quarter of the timeout apart. If they became candidates at
// the same time, they could split the vote.

// PromptElections makes Raft notice a silent leader soon after the heartbeat timeout expires. Each follower waits for a
// different extra time, so that the followers do not split the vote.
func (sc *Succession) PromptElections(r *raft.Raft) {
	defer sc.Tasks.Done()
	changes := leaderChanges(r)
	for {
		var again <-chan time.Time
		if _, leader := r.LeaderWithID(); leader != "" && leader != sc.ServerID {
			followers := slices.DeleteFunc(votersOf(r), func(id raft.ServerID) bool { return id == leader })
			turn := sc.heartbeat + sc.heartbeat/4*time.Duration(1+max(0, slices.Index(followers, sc.ServerID)))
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
		case <-sc.Closing:
			return
		}
	}
}

// checkLeader makes Raft check now whether the leader has timed out. Raft checks whenever its timeout is shortened,
// so checkLeader raises the timeout by a nanosecond and then restores it.
func (sc *Succession) checkLeader(r *raft.Raft) {
	sc.Reloading.Lock()
	defer sc.Reloading.Unlock()
	settings := r.ReloadableConfig()
	longer := settings
	longer.HeartbeatTimeout++
	longer.ElectionTimeout++
	for _, c := range []raft.ReloadableConfig{longer, settings} {
		if err := r.ReloadConfig(c); err != nil {
			sc.Logger.Warn("raft did not check its leader", "error", err)
		}
	}
}
