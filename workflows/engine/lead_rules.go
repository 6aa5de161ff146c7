package engine

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A worker's first commit records a run's replay rules, but a worker of 0.7.0 starts steps before that commit. So the
// leader commits the rules itself if a worker disappears while it holds such a run. The state machine then knows that
// the run may have begun, and by which rules. Test clusters also use this to give runs older rules (Engine.TestRules).

// checkRules refuses a worker that would not begin runs with the newest replay rules.
func checkRules(w *run.Worker) error {
	switch {
	case w.FirstRules < replayrules.Newest:
		return check.Invalid("%s", replayrules.OldWorker)
	case w.FirstRules > replayrules.Newest || w.FirstRules > w.Rules:
		return check.Invalid("first_rules: the leader or the worker does not know the rules %d", w.FirstRules)
	}
	return nil
}

// decideRules fixes the replay rules of a run that has none yet. No worker gets the run until the choice is committed.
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
