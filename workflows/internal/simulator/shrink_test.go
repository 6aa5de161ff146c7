package simulator

import (
	"slices"
	"testing"
)

// player plays a scenario, and judges it.
type player func(*testing.T, scenario) *report

// shrink returns a smaller scenario that breaks the same rule first, with its report.
func shrink(t *testing.T, play player, s scenario, r *report) (scenario, *report) {
	for shrunk := true; shrunk; {
		shrunk = false
		candidates := s.smaller()
		for i := 0; i < len(candidates); {
			got := play(t, candidates[i])
			if !got.breaks(r.breaches[0].rule) {
				i++
				continue
			}
			s, r = candidates[i], got
			candidates, shrunk = s.smaller(), true
		}
	}
	return s, r
}

// smaller returns the scenarios that lack one act, part or option.
func (s scenario) smaller() (list []scenario) {
	add := func(edit func(*scenario)) {
		c := s.clone()
		edit(&c)
		list = append(list, c.clone())
	}
	for i, a := range s.acts {
		add(func(c *scenario) {
			c.acts = slices.Delete(c.acts, i, i+1)
			if i < len(c.acts) {
				c.acts[i].after += a.after
			}
		})
		if a.accept != 0 {
			add(func(c *scenario) { c.acts[i].accept = 0 })
		}
	}
	for i, p := range s.program.walk() {
		for _, edit := range p.simplifications() {
			add(func(c *scenario) { edit(c.program.walk()[i]) })
		}
	}
	if s.retention != longRetention {
		add(func(c *scenario) { c.retention = longRetention })
	}
	return list
}

func (p *part) simplifications() (edits []func(*part)) {
	if p.parent == nil {
		return nil
	}
	if !p.is(order) || len(p.parent.parts) > 1 {
		edits = append(edits, func(p *part) { p.replaceWith(nil) })
	}
	if len(p.parts) > 0 && len(p.find(restart)) == 0 && !p.is(order) && (p.is(continued) || !p.round(1).is(continued)) {
		edits = append(edits, func(p *part) { p.replaceWith(p.parts) })
	}
	if p.fault != "" {
		edits = append(edits, func(p *part) { p.fault = "" })
	}
	if p.limit != 0 {
		edits = append(edits, func(p *part) { p.limit = 0 })
	}
	if p.pauses {
		edits = append(edits, func(p *part) { p.pauses = false })
	}
	if p.onCancel != stops {
		edits = append(edits, func(p *part) { p.onCancel = stops })
	}
	return edits
}

func (p *part) replaceWith(parts []*part) {
	i := slices.Index(p.parent.parts, p)
	p.parent.parts = slices.Replace(p.parent.parts, i, i+1, parts...)
}
