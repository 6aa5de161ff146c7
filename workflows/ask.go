package workflows

import (
	"slices"

	"github.com/edri-io/edri/internal/format/replayrules"
)

// Under replayrules.AllInputs, when the code gets a step's result, it also sees every signal that was
// acknowledged before the step returned. Such a signal may still be on its way from the leader to the worker.
// Most runs get no signals, so the worker assumes that there is none. If that is wrong, the cluster refuses the
// advance (Advance.Strict). Once a run has had a signal or an update, the worker asks the leader first. That
// costs a message, but avoids a replay.
//
// An advance that ends the run is always strict. If it is refused, the leader holds back new signals while the
// code handles the missed signals. So a steady flow of signals cannot prevent a run from ending.

// asksFirst asks the leader for new entries if that is necessary before the code gets the waiting step results.
// It reports whether it has asked.
func (r *live) asksFirst() bool {
	if r.run.Rules < replayrules.AllInputs || len(r.results) == 0 || r.sure > 0 || !r.missedSignal && !r.m.hadMessages {
		return false
	}
	r.ask()
	return true
}

// ask asks the leader for all entries that have arrived. The code gets no input until the leader answers.
func (r *live) ask() {
	r.asking, r.asked = true, len(r.results)
	r.h.send(Reply{Ask: &Ask{r.run.Number}})
}

// mayBeTruncated reports whether an assignment has so many entries that the leader may have sent only a part of them.
func mayBeTruncated(entries []Entry) bool {
	bytes := 0
	for i := range entries {
		bytes += len(entries[i].Data)
	}
	return len(entries) >= 1000 || bytes >= 512<<10
}

// answered handles the leader's answer to ask. The worker now has all entries that had arrived when it asked.
func (r *live) answered() {
	if r.asking {
		r.asking, r.sure = false, r.asked
	}
}

// askAndRedo discards the current advance and asks the leader for new entries. A rebuilt machine then gets the
// same inputs again, with the new entries before the step results.
func (r *live) askAndRedo() {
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
	r.missedSignal, r.sure = true, 0
	r.ask()
}

// cancelWaits reports whether a cancel is among the inputs that are not fed yet.
func (r *live) cancelWaits() bool {
	return slices.ContainsFunc(r.entries, func(e Entry) bool { return e.Kind == KindCancelRequested }) ||
		slices.ContainsFunc(r.front, func(p pending) bool { return p.entry != nil && p.entry.Kind == KindCancelRequested })
}

// resendToNewLeader is called when a new session starts. It resends the question and the advance that the
// previous leader has not answered.
func (r *live) resendToNewLeader() {
	if r.asking {
		r.ask()
	}
	if r.sent != nil && r.sent.sure {
		again := *r.sent
		again.Strict = true // the worker asked the previous leader, whose answer no longer counts
		r.sent = &again
	}
	r.resend()
}
