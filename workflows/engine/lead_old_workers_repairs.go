package engine

import (
	"slices"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A worker of an earlier release cannot replay a history that a person has repaired. So a retried run is assigned only
// to newer workers. A person may also set a step's result by hand while an older worker holds the run. The leader then
// revokes the run, as if that worker had crashed.

// replays reports whether the worker is new enough to replay the run's history. An old worker cannot replay a person's
// repairs, such as a retry of the run.
func (s *Session) replays(r *rows.Run) bool {
	return r.Needs() < replayrules.Repaired || s.rules >= r.Needs()
}

// takeAway revokes a run from a worker that is too old to continue it.
func (d *dispatcher) takeAway(t *task) {
	t.revoke("a person has resolved a step of it: only newer workers can go on")
	delete(t.holder.held, t.number)
	if t.ready {
		d.markOrphan(t, d.node.Now())
	} else {
		d.unassign(t)
	}
}

// known returns a run's inputs up to, but not including, the first input that the worker is too old to understand.
func (s *Session) known(entries []workflows.Entry) []workflows.Entry {
	if s.rules >= replayrules.Repaired {
		return entries
	}
	i := slices.IndexFunc(entries, func(e workflows.Entry) bool { return e.Kind == workflows.KindStepResolved })
	if i < 0 {
		return entries
	}
	return entries[:i]
}
