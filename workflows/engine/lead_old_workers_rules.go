package engine

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A run's first steps begin before its first advance says its rules. A worker of an earlier release gives them
// counted ids, and a newer one hashed ids. The run's next worker must give the same ids. So the leader commits
// the rules before an older worker gets the run, and when a newer worker is lost with it.

// firstRules returns the rules by which a worker begins a run that has a key.
func (s *Session) firstRules() uint32 {
	if s.rules >= replayrules.HashedIDs {
		return replayrules.HashedIDs
	}
	return max(replayrules.EachInput, min(s.rules, replayrules.AllInputs))
}

// decideRules keeps an undecided task from all workers, until the rules of one worker are committed for it.
func (d *dispatcher) decideRules(t *task, by *Session) {
	t.deciding = true
	if d.decided == nil {
		d.decided = map[uint32][]uint64{}
	}
	d.decided[by.firstRules()] = append(d.decided[by.firstRules()], t.number)
}

// commitRules commits the decided rules. The notes of that commit queue the tasks again.
func (d *dispatcher) commitRules() {
	for rules, all := range d.decided {
		for runs := range slices.Chunk(all, maxMoved) {
			d.node.Enqueue(ops.SetRunRules, (&runop.SetRules{Runs: runs, Rules: rules}).Encode(), func(err *event.Error) {
				if err != nil {
					d.inbox.Add(func() { d.decided[rules] = append(d.decided[rules], runs...) }) // for the next tick
				}
			})
		}
	}
	clear(d.decided)
}
