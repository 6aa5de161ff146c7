package simulator

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// drawUnasked draws an order with children, which a script repairs between deploys. The script accepts no risk.
func drawUnasked(seed uint64) scenario {
	g := newGenerator(seed, time.Second)
	g.rules, g.equalInputs = rules7, g.oneIn(4)
	g.leaves = append(someOf(g, book, book, book, wire, wire, request, sleep, signal, await, unawaited, fail), charge, charge)
	g.nodes = append(someOf(g, detached, spawn, lock, timeout, catch, branch, oneOf(g, all, race), oneOf(g, joinEnd, joinWait, joinCancel)), child, child)
	root := g.order()
	if !g.oneIn(3) { // Only a step with its own name shows whether a reset has listed that very step.
		for _, p := range root.walk() {
			p.hasOwnName = true
		}
	}
	s := g.scenario(root)
	s.unasked = true
	troubles := append(someOf(g, crash, failover, loseAdvance, cancel, cancel, terminate, notify), deploy, deploy)
	if len(root.find(wire)) > 0 {
		troubles = append(troubles, complete, failByHand, failByHand)
	}
	repairs := append(someOf(g, retryAll, reset, reset, reset), retry)
	for range g.IntN(4) {
		s.acts = append(s.acts, g.act(oneOf(g, troubles...), g.oneIn(5)))
	}
	if g.oneIn(3) {
		s.acts = append(s.acts, g.act(oneOf(g, repairs...), g.oneIn(2)))
	}
	s.acts = append(s.acts, g.act(endOutage, !g.oneIn(4)))
	for range 1 + g.IntN(4) {
		if g.oneIn(2) {
			s.acts = append(s.acts, g.act(oneOf(g, deploy, oneOf(g, troubles...)), false))
		}
		if g.oneIn(3) {
			s.acts = append(s.acts, g.act(sameWork, false))
		}
		s.acts = append(s.acts, g.act(oneOf(g, repairs...), g.oneIn(3)))
	}
	for i := range s.acts {
		s.acts[i].accept = 0
	}
	return s
}

// answerSameWork says that the steps which a deploy has renamed, or has given other inputs, still do the same work.
func (w *world) answerSameWork(act) error {
	var answers []workflows.ChangeAnswer
	c := w.code.change
	for _, p := range w.program.find(charge) {
		answer := workflows.ChangeAnswer{Name: p.stepName(), Work: workflows.SameWork}
		switch {
		case c == change{renameStep, p} && p.hasOwnName:
			answer.RenamedTo = renamedStep
		case c.fix != changeInputs || slices.Contains(answers, answer):
			continue
		}
		answers = append(answers, answer)
	}
	if len(answers) == 0 {
		return errNoTarget
	}
	w.log("answer: same work")
	return w.cluster.AnswerChanges(w.t.Context(), workflowName, time.Hour, answers...)
}

// listedCall matches a line in which a reset lists calls that get new keys.
var listedCall = regexp.MustCompile(`^(step|request|child|spawned run) ([^ ,]+), which .*?(?: \((\d+) times\))?$`)

// allowListed lets the bank repeat each call that the reset of r has listed, once for each mention.
func (w *world) allowListed(r *seenRun, plan *engine.Plan) {
	const why = "a reset's list of new keys"
	own := where(r.flow.first().walk()[1:], func(p *part) bool { return p.parent.flow() == r.flow || p.is(update) })
	// A breach uses the first allowance that fits. The old name fits a renamed step too, so the new name comes first.
	isRenamed := func(line string) bool { return strings.HasPrefix(line, "step "+renamedStep+",") }
	for _, line := range append(where(plan.Repeats, isRenamed), slices.DeleteFunc(slices.Clone(plan.Repeats), isRenamed)...) {
		match := listedCall.FindStringSubmatch(line)
		if match == nil {
			continue
		}
		sort, name := match[1], match[2]
		times, _ := strconv.Atoi(match[3])
		times = max(times, 1)
		if sort == "step" || sort == "request" {
			calls := where(own, func(p *part) bool {
				return p.callName() == name || w.code.change == change{renameStep, p} && name == renamedStep
			})
			w.allow(why, times, calls, bookedTwice)
			w.allow(why, times, where(own, func(p *part) bool { return p.refundName() == name }), refundedTwice)
			w.excuse(why, calls, refundOwed) // The new run knows nothing of the first booking.
			continue
		}
		if started := w.lastWhere(func(other *seenRun) bool { return other.ID == name }); started != nil {
			for _, p := range started.flow.first().walk() {
				w.allow(why, times, []*part{p}, bookedTwice)
				w.excuse(why, []*part{p}, refundOwed)
			}
		}
	}
}
