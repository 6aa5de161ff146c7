package simulator

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/edri-io/edri/workflows"
)

// longRetention forgets no run of a scenario.
const longRetention = 1000 * time.Hour

// version says with which replay rules the runs of a scenario begin.
type version string

const (
	alternating version = "alternating" // the rules of new runs change with each new worker
	rules5      version = "5"
	rules7      version = "7"
)

// scenario is one case: a program, and what happens to it.
type scenario struct {
	program   *part // its inner parts are the orders
	acts      []act
	retention time.Duration
	rules     version
	unasked   bool // no repair accepts a risk, so only the list of a reset excuses a repeat
}

// isStrict reports whether only the limits of rules 7 excuse a deploy or an ending.
func (s scenario) isStrict() bool { return s.rules == rules7 }

func (s scenario) clone() scenario {
	s.program, s.acts = s.program.clone(nil), slices.Clone(s.acts)
	return s
}

// generator draws scenarios.
type generator struct {
	*rand.Rand
	rules       version
	labels      int
	equalInputs bool
	unit        time.Duration // parts take a few whole units, so that many end at the same moment
	// leaves and nodes are the kinds to draw from, without and with inner parts.
	leaves, nodes []kind
}

func newGenerator(seed uint64, unit time.Duration) *generator {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), unit: unit}
	g.rules, _ = choose(int(seed%4), []version{alternating, rules7, rules5, rules7})
	g.equalInputs = g.oneIn(2)
	return g
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func oneOf[T any](g *generator, of ...T) T { return of[g.IntN(len(of))] }

// someOf leaves out about half. A scenario with few features combines them more often.
func someOf[T any](g *generator, of ...T) []T {
	return where(of, func(T) bool { return g.oneIn(2) })
}

func (g *generator) part(k kind, inner ...*part) *part {
	g.labels++
	p := &part{kind: k, label: fmt.Sprint(k, g.labels), parts: inner}
	if !g.equalInputs && (p.isStep() || p.isFlow()) {
		p.input = g.labels
	}
	if p.isStep() || p.is(sleep, timeout, await, signal, request, batch) {
		p.takes = time.Duration(oneOf(g, 1, 1, 1, 2, 2, 3, 5)) * g.unit
	}
	switch {
	case p.isStep():
		p.onCancel = oneOf(g, stops, hurries, ignores)
	case p.is(child, detached):
		p.onClose = oneOf(g, workflows.CloseTerminate, workflows.CloseCancel, workflows.CloseAbandon)
		if g.rules == rules7 && !g.oneIn(3) {
			p.onClose = ""
		}
	case p.is(batch):
		p.size = 1 + g.IntN(3)
	case p.is(order):
		p.runID = "a"
	}
	return p
}

func (g *generator) scenario(orders ...*part) scenario {
	return scenario{program: &part{label: "program", parts: orders}, retention: longRetention, rules: g.rules}.clone()
}

// drawMixed draws any program with any acts.
func drawMixed(seed uint64) scenario {
	g := newGenerator(seed, time.Second)
	g.leaves = append(someOf(g, book, book, book, wire, wire, request, sleep, signal, oneOf(g, await, note), oneOf(g, unawaited, fail, decline)), charge, charge)
	g.nodes = append(someOf(g, child, detached, spawn, lock, timeout, catch, oneOf(g, all, race), oneOf(g, joinEnd, joinWait, joinCancel)), child, child)
	if g.rules == rules7 {
		g.nodes = append(g.nodes, someOf(g, branch)...)
	}
	var orders []*part
	for range oneOf(g, 1, 1, 1, 2, 3) {
		orders = append(orders, g.order())
	}
	s := g.scenario(orders...)
	if g.oneIn(6) {
		s.retention = oneOf(g, 30*time.Second, time.Minute)
	}
	s.acts = g.acts(s.program)
	return s
}

func (g *generator) order() *part {
	p := g.tree(order, oneOf(g, 0, 1, 1, 2, 2))
	p.runID = oneOf(g, "a", "a", "b")
	p.reuse = oneOf(g, "", "", workflows.ReuseIfFailed)
	if g.rules == rules7 && g.oneIn(8) {
		p.limit = time.Duration(2+g.IntN(8)) * g.unit
	}
	if g.oneIn(4) {
		p.parts = slices.Insert(p.parts, 0, g.part(update))
	}
	steps := where(p.walk(), (*part).isStep)
	for range min(len(steps), oneOf(g, 0, 1, 1, 1, 1, 2, 3)) {
		step := steps[max(g.IntN(len(steps)), g.IntN(len(steps)))] // a late failure has more work to spoil
		step.fault = oneOf(g, refused, answerLost, answerLost, answerLost, slowAnswer)
		if step.is(book, lock) {
			step.fault = oneOf(g, refused, refused, refundFails)
		}
		step.pauses = g.oneIn(8)
	}
	return p
}

func (g *generator) tree(k kind, depth int) *part {
	p := g.part(k)
	p.adopts = k == child && g.oneIn(3)
	width := 1 + g.IntN(3)
	if depth == 0 && p.isFlow() {
		width += g.IntN(3)
	}
	for range width {
		if depth > 0 && g.oneIn(2) {
			p.parts = append(p.parts, g.tree(oneOf(g, g.nodes...), depth-1))
		} else {
			p.parts = append(p.parts, g.part(oneOf(g, g.leaves...)))
		}
	}
	if p.is(branch) {
		p.parts = where(p.parts, func(p *part) bool { return len(p.parts) == 0 })
	}
	if p.isFlow() && g.oneIn(8) {
		p.parts = append(p.parts, g.tree(continued, depth-1))
	}
	return p
}

// acts draws some acts for the time of the outage, and more for the time after it.
func (g *generator) acts(program *part) []act {
	troubles := append(someOf(g, crash, failover, loseAdvance, cancel, cancel, terminate, restore, dismiss, deploy), notify)
	repairs := append(someOf(g, retry, retryAll, reset, reset, complete, dismiss, dismissAll), retry, retryAll)
	if len(program.find(update)) > 0 {
		troubles = append(troubles, slices.Repeat([]verb{sendUpdate}, len(troubles))...)
	}
	var acts []act
	for range g.IntN(3) {
		acts = append(acts, g.act(oneOf(g, troubles...), g.oneIn(5)))
	}
	for range program.parts[1:] {
		acts = append(acts, g.act(start, !g.oneIn(4)))
	}
	if g.oneIn(3) {
		acts = append(acts, g.act(oneOf(g, repairs...), g.oneIn(2)))
	}
	acts = append(acts, g.act(endOutage, true))
	if g.oneIn(4) {
		acts = append(acts, g.act(deploy, false))
	}
	for range 1 + g.IntN(4) {
		if g.oneIn(3) {
			acts = append(acts, g.act(oneOf(g, troubles...), false))
		}
		acts = append(acts, g.act(oneOf(g, repairs...), g.oneIn(3)))
		if g.oneIn(2) {
			acts = append(acts, g.act(oneOf(g, troubles...), false))
		}
	}
	return acts
}

// act draws an act. A late one comes when most runs have ended.
func (g *generator) act(v verb, late bool) act {
	a := act{verb: v, after: time.Duration(g.IntN(10)) * g.unit / 2, target: g.IntN(1000), variant: g.IntN(1000)}
	if v == retry || v == retryAll || v == reset {
		a.accept = oneOf(g, 0, 0, workflows.AllRisks, workflows.Risks(g.Uint32())&workflows.AllRisks)
	}
	if late {
		a.after += 20 * g.unit
	}
	return a
}
