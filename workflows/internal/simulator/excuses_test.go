package simulator

import (
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// harms has the rules that a repair with a risk may break.
var harms = map[workflows.Risks][]rule{
	workflows.RiskRepeat:   {bookedTwice, refundOwed},
	workflows.RiskUndone:   {notPaid, undoneByChild, refundedTwice},
	workflows.RiskDecided:  {uncanceled, undismissed, updatedTwice, twoAnswers},
	workflows.RiskReplaced: {bookedTwice, begunTwice, refundOwed},
	workflows.RiskUnknown:  {bookedTwice, begunTwice, refundOwed, uncanceled, undismissed}, // a forgotten run starts again
}

// gaps has the rule that each kind of unfinished work breaks.
var gaps = map[string]rule{
	unfinished.CompensationOwed:   refundOwed,
	unfinished.CompensationFailed: refundOwed,
	unfinished.StepNotBegun:       notBooked,
	unfinished.StepFailing:        notBooked,
}

// excuseRisks excuses the harms of some kinds of risks in the repair of r.
func (w *world) excuseRisks(r *seenRun, risks []workflows.Risk, kinds workflows.Risks) {
	for _, risk := range risks {
		named := r
		if risk.Run != r.ID {
			named = w.lastWhere(func(other *seenRun) bool { return other.ID == risk.Run && other.flow.order() == r.flow.order() })
		}
		if risk.Kind&kinds == 0 || named == nil {
			continue
		}
		w.log("  risk %v for %v: %s", risk.Kind, named, risk.Why)
		w.excuse(fmt.Sprint("the risk ", risk.Kind), named.flow.first().walk(), harms[risk.Kind]...)
		if risk.Kind == workflows.RiskUndone { // the plan says that a cleanup with the same input gets the same id
			w.excuse("a cleanup that is cut off", named.flow.find(lock), sharedID)
		}
	}
}

// excuseReset excuses the repeats that a reset asks for. It covers a second refund only if the plan warns of that step.
func (w *world) excuseReset(r *seenRun, to event.Revision, plan *engine.Plan) {
	cutOff := where(r.flow.walk(), func(p *part) bool { return !r.hasEnded(p, to) })
	repeats := strings.Join(plan.Repeats, " ")
	for _, other := range w.runs {
		if strings.Contains(repeats, "child "+other.ID+",") {
			cutOff = append(cutOff, other.flow.walk()...)
		}
	}
	revived := where(r.flow.walk(), func(p *part) bool { return strings.Contains(repeats, "step "+p.stepName()+", which has started again") })
	w.excuse("a reset", append(cutOff, revived...), bookedTwice, refundOwed)
	named := where(r.flow.find(book, lock), func(p *part) bool { return strings.Contains(repeats, p.refundName()) })
	w.excuse("a reset's warning", named, refundedTwice)
	if strings.Contains(repeats, "any step that was under way") {
		for _, c := range w.bank.callsWhere(func(c call) bool { return c.refund && r.isUnderWay(c) }) {
			w.excuse("a reset's warning", []*part{c.work}, refundedTwice)
		}
	}
}

// excuseUnfinished excuses the unfinished work that a person can see, or has dismissed.
func (w *world) excuseUnfinished(r *seenRun) {
	if isRunning(r) || !w.isShown(r) {
		return
	}
	own := where(r.flow.walk(), func(p *part) bool {
		return p.flow() == r.flow || w.facts.has(fact{kind: promised, flow: r.flow, work: p})
	})
	for _, u := range r.details.Unfinished {
		if broken, ok := gaps[u.Kind]; ok {
			w.excuse("listed unfinished work", own, broken)
		}
	}
}

func (r *seenRun) leaves(kind string) bool {
	return slices.ContainsFunc(r.details.Unfinished, func(u workflows.Unfinished) bool { return u.Kind == kind })
}
