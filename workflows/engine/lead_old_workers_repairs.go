package engine

import (
	"slices"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A worker of an earlier release cannot replay a history that a person has repaired. A run that was
// retried is only ever given to newer ones. But a person may also resolve a step of a run that an
// older worker has: then it is taken away from that, as if the worker was lost.

// replays reports whether a worker knows all that may be in the history of a run.
func (s *Session) replays(r *rows.Run) bool {
	return r.Needs() < replayrules.Repaired || s.rules >= r.Needs()
}

// takeAway takes a run from a worker that cannot go on with it.
func (d *dispatcher) takeAway(t *task) {
	t.revoke("a person has resolved a step of it: only newer workers can go on")
	delete(t.holder.held, t.number)
	if t.ready {
		d.markOrphan(t, d.node.Now())
	} else {
		d.unassign(t)
	}
}

// known returns the entries that a worker may have: those before the first that it does not know.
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
