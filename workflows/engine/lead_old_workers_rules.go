package engine

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A run's first steps start before its first advance records its replay rules. A worker of an earlier release gives
// these steps counted effect ids, and a newer worker gives them hashed ids. The run's next worker must produce the
// same ids. So the leader commits the rules itself in two cases: before an older worker gets the run, and when a
// newer worker is lost while it holds the run.

// firstRules returns the replay rules with which the worker begins a run that has a key for hashed effect ids.
func (s *Session) firstRules() uint32 {
	if s.rules >= replayrules.HashedIDs {
		return replayrules.HashedIDs
	}
	return max(replayrules.EachInput, min(s.rules, replayrules.AllInputs))
}

// decideRules chooses the given worker's replay rules for a task. No worker gets the task until the choice is
// committed.
func (d *dispatcher) decideRules(t *task, by *Session) {
	t.deciding = true
	if d.decided == nil {
		d.decided = map[uint32][]uint64{}
	}
	d.decided[by.firstRules()] = append(d.decided[by.firstRules()], t.number)
}

// commitRules commits the choices of decideRules. The tasks are queued again when the commit's notes arrive.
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
