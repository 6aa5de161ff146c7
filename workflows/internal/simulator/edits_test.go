package simulator

import (
	"iter"
	"slices"
	"time"

	"github.com/edri-io/edri/workflows"
)

// edit is how the released code differs from the first code. One part of a program has an edit.
type edit string

const (
	added      edit = "added"
	removed    edit = "removed"
	moved      edit = "moved" // behind the next part
	renamed    edit = "renamed"
	otherInput edit = "other input" // also another match, or another size of a batch
)

// drawRelease draws an order that meets a change of its code. Its calls have different inputs, since nothing else in a
// history could tell them apart.
func drawRelease(seed uint64) scenario {
	g := newGenerator(seed, time.Second)
	g.rules, g.equalInputs = rules7, false
	g.leaves = someOf(g, charge, book, wire, request, sleep, approval, signOff, batch)
	g.leaves = append(g.leaves, slices.Repeat([]kind{oneOf(g, charge, charge, request, approval, signOff, batch)}, 4)...) // a list of items
	g.nodes = append(someOf(g, child, child, spawn, lock, all, all), series)
	root := g.tree(order, oneOf(g, 0, 1, 1, 2))
	for _, p := range root.walk() {
		p.takes *= 2 // so that the release meets more open calls
	}
	g.edit(root)
	if steps := where(root.walk(), (*part).isStep); len(steps) > 0 && g.oneIn(2) {
		step := oneOf(g, steps...)
		step.fault = oneOf(g, slowAnswer, slowAnswer, refused)
		step.pauses = step.fault == refused
	}
	s := g.scenario(root)
	if g.oneIn(2) {
		s.acts = append(s.acts, act{verb: feed, target: 5}) // so that mails wait for their batches
	}
	for range g.IntN(3) {
		s.acts = append(s.acts, g.act(oneOf(g, feed, feed, feed, crash, failover, loseAdvance), false))
	}
	if !g.oneIn(8) {
		s.acts = append(s.acts, act{verb: approach})
	}
	s.acts = append(s.acts, g.act(release, false))
	for range g.IntN(3) {
		s.acts = append(s.acts, g.act(oneOf(g, feed, feed, feed, feed, crash, crash, loseAdvance, cancel), false))
	}
	s.acts = append(s.acts, g.act(endOutage, g.oneIn(2)), g.act(mend, g.oneIn(2)))
	for range g.IntN(3) {
		s.acts = append(s.acts, g.act(oneOf(g, feed, crash, crash, loseAdvance, cancel), false))
	}
	return s
}

// edit gives a part of an order an edit, or adds a restart.
func (g *generator) edit(root *part) {
	parts := where(root.walk()[1:], func(p *part) bool { return !p.is(continued) })
	p := parts[min(g.IntN(len(parts)), g.IntN(len(parts)))] // an early edit has more work to spoil
	edits := []edit{added, removed, removed, moved}
	switch {
	case g.oneIn(8):
		flow := oneOf(g, where(root.walk(), (*part).isFlow)...)
		p, edits = g.part(restart), []edit{added}
		flow.parts = slices.Insert(flow.parts, g.IntN(len(flow.parts)), p)
	case p.isStep(), p.is(request, approval, signOff):
		edits = append(edits, renamed, otherInput)
	case p.is(batch, child, spawn):
		edits = append(edits, otherInput, otherInput)
	}
	p.edit, p.guarded = oneOf(g, edits...), g.oneIn(4)
}

// has reports whether a part has an edit in this code, and for this run.
func (c *code) has(ctx workflows.Context, p *part, e edit) bool {
	switch {
	case p.edit != e:
		return false
	case !c.released:
		c.facts.add(fact{kind: passedOld, work: p})
		return false
	case !p.guarded:
		return true
	case workflows.Version(ctx, p.label, 0, 1) == 0:
		return false
	}
	c.facts.add(fact{kind: passedNew, work: p})
	return true
}

// inOrder yields the parts that this code executes. It asks for a version only when the run comes to the edit.
func (c *code) inOrder(ctx workflows.Context, parts []*part) iter.Seq[*part] {
	return func(yield func(*part) bool) {
		for i := 0; i < len(parts); i++ {
			p := parts[i]
			if c.has(ctx, p, removed) || p.edit == added && !c.has(ctx, p, added) {
				continue
			}
			if i+1 < len(parts) && c.has(ctx, p, moved) {
				i++
				if !yield(parts[i]) {
					return
				}
			}
			if !yield(p) {
				return
			}
		}
	}
}

func newName(name string) string { return name + "-renamed" }

func (c *code) nameOf(ctx workflows.Context, p *part, name string) string {
	if c.has(ctx, p, renamed) {
		return newName(name)
	}
	return name
}

func (c *code) inputOf(ctx workflows.Context, p *part) int {
	if c.has(ctx, p, otherInput) {
		return p.input + 1000
	}
	return p.input
}
