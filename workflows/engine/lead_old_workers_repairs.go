package engine

import (
	"slices"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A worker of an earlier release cannot replay a history that a person has repaired. So a retried run is assigned
// only to newer workers. A person may also resolve a step while an older worker holds the run. The leader then
// revokes the run, as if that worker had been lost.

// replays reports whether the worker can replay any repairs in the run's history.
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

// known cuts the entries off before the first entry that the worker is too old to understand.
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
