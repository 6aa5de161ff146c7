package succession

import (
	"time"

	"github.com/hashicorp/raft"
)

// A vote is synced to the disks of the candidate and the voter. If that takes longer than the election timeout, the
// candidate gives up before the votes arrive, and every election fails. So the timeout doubles with each term that has
// no working leader.
//
// A node that cannot reach a majority keeps its short timeout, because it fails in the pre-vote, which starts no new
// term.
const (
	maxElectionDoublings = 5
	// electionLook is how often PaceElections updates the election timeout while there is no working leader.
	electionLook = 50 * time.Millisecond
)

// PaceElections doubles Raft's election timeout for each term since the last working leader, up to a limit. Elections
// can then succeed even on slow disks.
func (sc *Succession) PaceElections(r *raft.Raft) {
	defer sc.Tasks.Done()
	changes := leaderChanges(r)
	started := r.CurrentTerm()
	for {
		led := max(started, sc.Progress.LastTerm())
		failed := max(r.CurrentTerm(), led) - led
		sc.setElectionTimeout(sc.election << min(failed, maxElectionDoublings))
		var again <-chan time.Time
		if _, leader := r.LeaderWithID(); leader == "" || failed > 0 {
			again = time.After(electionLook)
		}
		select {
		case <-changes:
		case <-again:
		case <-sc.Closing:
			return
		}
	}
}

// leaderChanges returns a channel that receives a value when the node learns of a new leader or loses its leader.
func leaderChanges(r *raft.Raft) <-chan raft.Observation {
	changes := make(chan raft.Observation, 1)
	r.RegisterObserver(raft.NewObserver(changes, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	}))
	return changes
}

func (sc *Succession) setElectionTimeout(timeout time.Duration) {
	if err := sc.Reload(func(c *raft.ReloadableConfig) { c.ElectionTimeout = timeout }); err != nil {
		sc.Logger.Warn("the election timeout was not changed", "timeout", timeout, "error", err)
	}
}
