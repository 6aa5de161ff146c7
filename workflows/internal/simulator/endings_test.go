package simulator

import (
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows"
)

// grace is the default grace period of a workflow.
const grace = time.Minute

// drawEnding draws an order whose runs end in any way, while their children and branches are open.
func drawEnding(seed uint64) scenario {
	g := newGenerator(seed, time.Second)
	g.rules = rules7
	g.leaves = append(someOf(g, charge, wire, request, sleep, unawaited, unawaited, approval, fail), book, book)
	g.nodes = append(someOf(g, child, detached, branch, branch, lock, timeout, catch, all, race, joinEnd, joinCancel), child, detached)
	root := g.tree(order, oneOf(g, 1, 2, 2))
	if g.oneIn(2) {
		root.parts = slices.Insert(root.parts, 0, g.tree(oneOf(g, detached, detached, branch), 0))
	}
	flows := where(root.walk(), (*part).isFlow)
	for _, flow := range someOf(g, flows...) { // so that an ending meets more bookings
		flow.parts = slices.Insert(flow.parts, 0, g.part(book), g.part(sleep))
		flow.parts[0].takes = g.unit
	}
	if steps := where(root.walk(), (*part).isStep); len(steps) > 0 && g.oneIn(3) {
		step := oneOf(g, steps...)
		step.fault, step.pauses = oneOf(g, refused, refundFails, slowAnswer), g.oneIn(4)
	}
	var acts []act
	if g.oneIn(2) {
		acts = append(acts, g.act(feed, false))
	}
	for range g.IntN(2) {
		acts = append(acts, g.act(oneOf(g, crash, failover, loseAdvance), false))
	}
	switch flow := oneOf(g, root, oneOf(g, flows...)); oneOf(g, "complete", "continue", "fail", "fail", "time out", "cancel", "cancel", "terminate") {
	case "continue":
		if !slices.ContainsFunc(flow.parts, func(p *part) bool { return p.is(continued) }) {
			flow.parts = append(flow.parts, g.tree(continued, 0))
		}
	case "fail":
		flow.parts = slices.Insert(flow.parts, max(g.IntN(len(flow.parts)), len(flow.parts)-1-g.IntN(2)), g.part(series, g.part(sleep), g.part(fail)))
	case "time out":
		flow.limit = time.Duration(1+g.IntN(16)) * g.unit / 2
	case "cancel":
		acts = append(acts, g.act(cancel, false))
	case "terminate":
		acts = append(acts, g.act(terminate, false))
	}
	for range g.IntN(2) {
		acts = append(acts, g.act(oneOf(g, crash, crash, failover, loseAdvance, cancel), false))
	}
	if g.oneIn(3) { // the outage and the approvals outlast the grace period
		acts = append(acts, act{verb: endOutage, after: 2 * grace})
	}
	s := g.scenario(root)
	s.acts = acts
	return s
}

// judgeSettled checks that a run which has not succeeded leaves no booking of its own, and none that it has adopted.
func (w *world) judgeSettled(r *seenRun) {
	for _, work := range w.undoneBy(r) {
		dropped := w.lastWhere(func(old *seenRun) bool {
			return old.flow == r.flow && old.is(workflows.Continued) && old.hasResult(work)
		})
		if w.bank.balance(work) > 0 && dropped == nil {
			w.breach(refundOwed, work, "%v is %s", r, r.Status)
		}
	}
}

// undoneBy returns the work that a run must undo unless it succeeds.
func (w *world) undoneBy(r *seenRun) []*part {
	return where(r.flow.find(book, lock), func(p *part) bool {
		return p.flow() == r.flow || w.facts.has(fact{kind: promised, flow: r.flow, work: p})
	})
}

// judgeChildren checks that a run's success has not stopped a child that the code has only forgotten to await.
func (w *world) judgeChildren(r *seenRun) {
	if !w.isStrict() || r.wasCanceled() {
		return
	}
	for _, p := range r.flow.find(child, detached) {
		last := w.lastWhere(func(c *seenRun) bool { return c.flow.first() == p })
		if p.parent.flow() != r.flow || p.onClose != "" || p.edit == removed || p.mayBeCanceled() || last == nil {
			continue
		}
		if last.is(workflows.Canceled, workflows.Terminated) && !w.hasPersonStopped(p) {
			w.breach(cutShort, p, "%v is %s, and %v is %s", r, r.Status, last, last.Status)
		}
	}
}

// hasPersonStopped reports whether a person has canceled or terminated a run around a flow, or within it.
func (w *world) hasPersonStopped(flow *part) bool {
	isRelated := func(p *part) bool { return flow.within(p) || p.within(flow) }
	return slices.ContainsFunc(w.facts.like(fact{kind: terminated}), func(f fact) bool { return isRelated(f.flow) }) ||
		slices.ContainsFunc(w.facts.like(fact{kind: canceled}), func(f fact) bool { return isRelated(w.run(f.run).flow) })
}

// excuseEnding applies the limits of 0.7 to a run that has ended. Each excuse needs its cause.
func (w *world) excuseEnding(r *seenRun) {
	w.excuse("a failed cleanup, whose error the code gets", where(r.flow.find(lock), r.hasFailedRefund), refundOwed)
	if isRunning(r) {
		return
	}
	undone := w.undoneBy(r)
	if r.is(workflows.Terminated) && w.mayBeTerminated(r) || w.hasOutlastedTimeout(r) {
		// The cluster cannot list a deferred step.
		w.excuse("a termination", where(undone, func(p *part) bool { return w.isShown(r) || p.is(lock) }), refundOwed)
	}
	if r.hasLostWorkers() {
		w.excuse("an interrupted step, whose error the code gets", where(undone, func(p *part) bool { return !r.hasResult(p) }), refundOwed)
	}
	if !w.isShown(r) {
		return
	}
	if r.leaves(unfinished.CompensationFailed) {
		w.excuse("a failed compensation", where(undone, r.hasFailedRefund), refundOwed)
	}
	if r.leaves(unfinished.CallInterrupted) {
		w.excuse("an interrupted step", where(undone, func(p *part) bool { return !r.hasResult(p) }), refundOwed)
	}
	own := where(r.flow.walk()[1:], func(p *part) bool { return p.parent.flow() == r.flow })
	w.excuse("a failed step", where(own, func(p *part) bool { return p.fault == refused || r.hasLostWorkers() }), notBooked)
	if returns := w.facts.like(fact{kind: succeeded, flow: r.flow}); len(returns) > 0 && time.Unix(0, r.Ended).Sub(returns[0].at) >= grace {
		w.excuse("the end of the grace period", own, notBooked, cutShort)
	}
}

// hasFailedRefund reports whether the outage, or the loss of its workers, may have failed the refund of some work.
func (r *seenRun) hasFailedRefund(work *part) bool {
	return work.fault == refundFails || r.hasLostWorkers()
}

// hasLostWorkers reports whether crashes may have used up both attempts of a step.
func (r *seenRun) hasLostWorkers() bool { return len(r.events(workflows.KindWorkerLost)) > 1 }

// wasCanceled reports whether a cancel has reached a run. It stops the open work, even if the code then succeeds.
func (r *seenRun) wasCanceled() bool { return len(r.events(workflows.KindCancelRequested)) > 0 }

// mayBeTerminated reports whether a person or an explicit close policy has asked to terminate a run, or one around it.
func (w *world) mayBeTerminated(r *seenRun) bool {
	return slices.ContainsFunc(r.flow.outward(), func(p *part) bool {
		outer := w.lastRun(p)
		return p.onClose == workflows.CloseTerminate || w.facts.has(fact{kind: terminated, flow: p}) || outer != nil && w.hasOutlastedTimeout(outer)
	})
}

// hasOutlastedTimeout reports whether a pause or a step that does not stop has used up the grace period of a timeout.
func (w *world) hasOutlastedTimeout(r *seenRun) bool {
	first := w.lastWhere(func(old *seenRun) bool { return old.flow == r.flow.first() })
	isHeld := slices.ContainsFunc(r.flow.walk(), func(p *part) bool { return p.pauses || p.fault == slowAnswer })
	endsPaused := len(r.events(workflows.KindPaused)) > len(r.events(workflows.KindResumed))
	return r.is(workflows.TimedOut) && (isHeld || endsPaused) && time.Duration(r.Ended-first.Started) >= first.flow.limit+grace
}
