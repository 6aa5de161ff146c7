package simulator

import (
	"bytes"
	"slices"

	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows"
)

// judge checks the other invariants at the end of a scenario. The bank checks 1 and 2 at each call.
func (w *world) judge() {
	w.judgeReplays()
	w.judgeDecisions()
	w.judgeForgotten()
	w.judgeRelease()
	for _, r := range w.runs {
		if w.isStrict() {
			w.excuseEnding(r)
		} else {
			w.excuseUnfinished(r)
		}
	}
	for _, r := range w.runs {
		if r != w.lastRun(r.flow) {
			continue
		}
		switch r.Status {
		case workflows.Running:
			w.judgeOpen(r)
		case workflows.Completed, workflows.Continued:
			w.judgeBookings(r)
			w.judgeMail(r)
			w.judgeChildren(r)
		default:
			w.judgeRefunds(r)
		}
		if r.is(workflows.Failed) && !w.isAccountedFor(r) {
			w.breach(notListed, r.flow, "%v has failed", r)
		}
	}
}

// judgeForgotten checks the count of the runs that were listed when retention forgot them.
func (w *world) judgeForgotten() {
	counted := 0
	for _, f := range w.failures().Forgotten {
		counted += int(f.Runs)
	}
	if lost := where(w.runs, func(r *seenRun) bool { return r.forgotten && r.listed }); len(lost) != counted {
		w.breach(notCounted, w.program, "the count is %d for %v", counted, lost)
	}
}

// isShown reports whether a run is listed, or was listed until a person dismissed it.
func (w *world) isShown(r *seenRun) bool {
	return r.listed || w.facts.has(fact{kind: dismissed, run: r.Number})
}

// judgeBookings checks the work on which a successful run relies. An ancestor may have taken over the refund.
func (w *world) judgeBookings(r *seenRun) {
	returns := w.facts.like(fact{kind: succeeded, flow: r.flow})
	for _, label := range returns[len(returns)-1].labels {
		work := w.code.parts[label]
		adopted := slices.ContainsFunc(w.facts.like(fact{kind: promised, work: work}), func(f fact) bool { return !f.flow.within(r.flow) })
		switch {
		case w.bank.balance(work) > 0:
		case work.parent.is(branch) && w.lastRun(work.flow()).wasCanceled():
		case !w.isStrict() && work.is(unawaited) && work.fault == refused: // it may have begun
		case len(w.bank.callsWhere(func(c call) bool { return c.work == work })) == 0:
			w.breach(notBooked, work, "%v relies on it", r)
		case adopted:
		case work.flow() != r.flow:
			w.breach(undoneByChild, work, "%v relies on it", r)
		default:
			w.breach(notPaid, work, "%v relies on it", r)
		}
	}
}

// judgeRefunds checks the compensations of a run that has not succeeded.
func (w *world) judgeRefunds(r *seenRun) {
	if w.isStrict() {
		w.judgeSettled(r)
		return
	}
	for _, work := range r.flow.find(book) {
		// The code may have seen a result whose advance was lost.
		recorded := w.lastWhere(func(other *seenRun) bool { return other.flow == r.flow && other.hasResult(work) }) != nil
		if recorded && w.bank.balance(work) > 0 && w.facts.has(fact{kind: promised, flow: r.flow, work: work}) {
			w.breach(refundOwed, work, "%v is %s", r, r.Status)
		}
	}
}

// judgeOpen checks that a run which has not ended is listed, or waits for a listed run.
func (w *world) judgeOpen(r *seenRun) {
	if w.lastWhere(func(inner *seenRun) bool { return inner.flow.within(r.flow) && inner.Paused && inner.listed }) == nil {
		w.breach(stuck, r.flow, "%v", r)
	}
}

// isAccountedFor reports whether code or a person has learned of a run's failure, or still can.
func (w *world) isAccountedFor(r *seenRun) bool {
	flow := r.flow.first()
	switch {
	case r.Next != 0, w.isShown(r), bytes.Contains(r.details.Failure, []byte(decline)), w.facts.has(fact{kind: superseded, run: r.Number}):
		return true
	case !flow.is(child, detached):
		return false
	case w.facts.has(fact{kind: errorRead, flow: flow}):
		return true
	}
	parent := w.lastRun(flow.parent.flow())
	listsIt := func(p *seenRun) bool { return p != nil && w.isShown(p) && p.leaves(unfinished.ChildFailureUnread) }
	return isRunning(parent) || listsIt(parent) || listsIt(w.run(r.Parent)) // a reset leaves the item with the old parent
}

// judgeDecisions checks that no later run takes up canceled or dismissed work.
func (w *world) judgeDecisions() {
	for _, f := range w.facts.like(fact{kind: dismissed}) {
		for _, r := range w.runsAfter(f) {
			w.breach(undismissed, f.flow, "by %v", r)
		}
	}
	for _, f := range w.facts.like(fact{kind: canceled}) {
		for _, r := range w.runsAfter(f) {
			if w.repairsOtherSpawn(r, f) {
				continue
			}
			if r.flow == f.flow && r.is(workflows.Completed, workflows.Continued, workflows.Failed) && !r.wasCanceled() {
				w.breach(uncanceled, f.flow, "by %v", r)
			}
		}
	}
}

// repairsOtherSpawn reports whether r repairs a spawned run that already existed under another id at a decision.
// A reset can repeat a spawn. The two runs then share a label, but canceling one run does not cancel the other.
func (w *world) repairsOtherSpawn(r *seenRun, decision fact) bool {
	existed := w.lastWhere(func(old *seenRun) bool { return old.ID == r.ID && old.Number <= decision.newest }) != nil
	return r.flow.is(spawn) && r.lastReset().From != "" && existed && r.ID != w.run(decision.run).ID
}

// runsAfter returns the runs of a flow and of its awaited children that have begun since a decision.
// Retention ends a decision for the children.
func (w *world) runsAfter(decision fact) []*seenRun {
	return where(w.runs, func(r *seenRun) bool {
		awaited := r.flow.is(child) && r.flow.onClose != workflows.CloseAbandon && r.flow.parent.flow() == decision.flow
		known := r.Started <= w.run(decision.run).Ended+int64(w.retention)
		return (r.flow == decision.flow || awaited && known) && r.Number > decision.newest
	})
}

// decide notes that a person has canceled or dismissed a run. That cannot stop an ancestor that has started over before.
func (w *world) decide(kind factKind, r *seenRun) {
	f := fact{kind: kind, run: r.Number, newest: w.runs[len(w.runs)-1].Number}
	if w.lastWhere(func(later *seenRun) bool {
		return later.Number > r.Number && r.flow.within(later.flow) && !later.lastReset().Retry
	}) == nil {
		f.flow = r.flow
	}
	w.facts.add(f)
}

// judgeAnswer takes an answer to an update. One that the code has never accepted may be sent again.
func (w *world) judgeAnswer(p *part, answer string) {
	w.log("  %s is answered with %s", p.label, answer)
	if !w.facts.has(fact{kind: accepted, work: p}) {
		return
	}
	if before := w.facts.like(fact{kind: answered, work: p}); len(before) > 0 && before[0].answer != answer {
		w.breach(twoAnswers, p, "%s, then %s", before[0].answer, answer)
	}
	w.facts.add(fact{kind: answered, work: p, answer: answer})
}

// judgeReplays replays all histories, unless the code has changed without workflows.Version.
func (w *world) judgeReplays() {
	if w.code.change.fix != "" || w.forecasts != nil && !w.edited().guarded {
		return
	}
	c := w.code
	c.facts = new(facts)
	for _, r := range w.runs {
		if err := workflows.Check(c.define(w.retention), r.history); err != nil {
			w.breach(noReplay, r.flow, "%v: %v", r, err)
		} else if r.details.Fault != "" {
			w.breach(noReplay, r.flow, "%v is paused: %s", r, r.details.Fault)
		}
	}
}
