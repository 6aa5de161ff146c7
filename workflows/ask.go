package workflows

import (
	"slices"

	"github.com/edri-io/edri/internal/format/replayrules"
)

// By rules 2 the code sees with the result of a step every signal that was acknowledged before
// the step returned. Such a signal may still be on its way from the leader to the worker. Most
// runs get none, so the worker takes that for granted, and the cluster refuses the advance if it
// was wrong (Advance.Strict). Once a run has had a signal or an update, the worker asks the
// leader first: that costs a message, but never a replay.
//
// An advance that ends the run is always strict. While the code looks at the signals that were
// in the way, the leader holds others back, so a steady flow of them does not keep a run from
// its end.

// asksFirst reports whether the worker has to hear from the leader before the code may have the
// results that wait.
func (r *live) asksFirst() bool {
	if r.run.Rules < replayrules.AllInputs || len(r.results) == 0 || r.sure > 0 || !r.mailed && !r.m.mailed {
		return false
	}
	r.ask()
	return true
}

// ask asks the leader for all entries that have come. Until the answer nothing is fed.
func (r *live) ask() {
	r.asking, r.asked = true, len(r.results)
	r.h.send(Reply{Ask: &Ask{r.run.Number}})
}

// areMany reports whether the entries of an assignment may be only the first.
func areMany(entries []Entry) bool {
	bytes := 0
	for i := range entries {
		bytes += len(entries[i].Data)
	}
	return len(entries) >= 1000 || bytes >= 512<<10
}

// answered is called when all entries are there that had come when the worker asked.
func (r *live) answered() {
	if r.asking {
		r.asking, r.sure = false, r.asked
	}
}

// lookFirst has the code called again: with signals that it did not see in an advance.
func (r *live) lookFirst() {
	var entries []pending
	var results []*result
	for _, p := range r.batch {
		if p.entry != nil {
			entries = append(entries, p)
		} else {
			results = append(results, p.result)
		}
	}
	r.restart(entries)
	r.results = append(results, r.results...)
	r.mailed, r.sure = true, 0
	r.ask()
}

// cancelWaits reports whether a cancel is among the inputs that are not fed yet.
func (r *live) cancelWaits() bool {
	return slices.ContainsFunc(r.entries, func(e Entry) bool { return e.Kind == KindCancelRequested }) ||
		slices.ContainsFunc(r.front, func(p pending) bool { return p.entry != nil && p.entry.Kind == KindCancelRequested })
}

// begins repeats to a new leader everything that the old one may not have passed on.
func (r *live) begins() {
	if r.asking {
		r.ask()
	}
	if r.sent != nil && r.sent.sure {
		again := *r.sent
		again.Strict = true // it was the leader before that was asked
		r.sent = &again
	}
	r.resend()
}
