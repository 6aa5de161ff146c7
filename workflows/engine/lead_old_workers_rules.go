package engine

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// All workers of a run must make the same effect ids. An older worker makes them from a counter, and a newer worker
// from a hash. The run's replay rules say which method applies.
//
// The worker's first commit records the rules, but the first steps start before that commit. So the leader commits the
// rules itself in two cases: before an older worker gets the run, and when a newer worker disappears while it holds the
// run.

// firstRules returns the version of the replay algorithm that this worker would choose for a new run. A newer worker
// chooses a version that makes effect ids from a hash. An older worker makes them from a counter.
func (s *Session) firstRules() uint32 {
	if s.rules >= replayrules.HashedIDs {
		return max(replayrules.HashedIDs, s.declaredRules)
	}
	return max(replayrules.EachInput, min(s.rules, replayrules.AllInputs))
}

// decideRules fixes a run's replay behavior at the version that the given worker uses, so that later workers make the
// same effect ids. No worker gets the run until the choice is committed.
func (d *dispatcher) decideRules(t *task, rules uint32) {
	t.deciding = true
	if d.decided == nil {
		d.decided = map[uint32][]uint64{}
	}
	d.decided[rules] = append(d.decided[rules], t.number)
}

// commitRules commits the versions of the replay behavior that decideRules has chosen for runs. The dispatcher queues
// these runs for workers again when it is notified of the commit.
func (d *dispatcher) commitRules() {
	for rules, all := range d.decided {
		for runs := range slices.Chunk(all, maxMoved) {
			d.node.Enqueue(ops.SetRunRules, (&runop.SetRules{Runs: runs, Rules: rules}).Encode(), func(err *event.Error) {
				if err != nil {
					// Try again at the next tick.
					d.inbox.Add(func() { d.decided[rules] = append(d.decided[rules], runs...) })
				}
			})
		}
	}
	clear(d.decided)
}
