package check

import (
	"slices"
	"strconv"
)

// set is what a comparison knows of the values that the last version accepts at one place of the data.
type set struct {
	kinds kinds
	// all has schemas that each value fits, with those under their $ref and allOf.
	all []*node
	// unions has the lists under anyOf and oneOf: each value fits a schema of each list.
	unions [][]*node
	// maybe has schemas that some values fit. They only tell which properties are in use.
	maybe []*node
	// overlaps: the values belong to an alternative that is not disjoint from the others.
	overlaps bool
}

// facts is what a comparison has found out about a schema.
type facts struct {
	id    string
	kinds kinds // no value of another JSON type fits
	// list and values have the values of const, or else of enum; values is nil without both.
	list   []any
	values *values
	set    *set
}

func (c *comparison) about(n *node) *facts {
	if f := c.facts[n]; f != nil {
		return f
	}
	f := &facts{id: strconv.Itoa(len(c.facts)) + ",", kinds: typesOf(n.words)}
	c.facts[n] = f
	for _, word := range []string{"enum", "const"} {
		if list, ok := valuesOf(word, n.words); ok {
			f.list, f.values = list, newValues(list)
			var listed kinds
			for _, v := range list {
				listed |= kindOf(v)
			}
			f.kinds &= listed
		}
	}
	if n.written == false {
		f.kinds = 0
	}
	if n.target != nil {
		f.kinds &= c.about(n.target).kinds
	}
	for _, sub := range n.subs["allOf"] {
		f.kinds &= c.about(sub).kinds
	}
	for _, union := range unionsOf(n) {
		var some kinds
		for _, sub := range union {
			some |= c.about(sub).kinds
		}
		f.kinds &= some
	}
	return f
}

func unionsOf(n *node) (unions [][]*node) {
	for _, word := range []string{"anyOf", "oneOf"} {
		if subs := n.subs[word]; subs != nil {
			unions = append(unions, subs)
		}
	}
	return unions
}

// setOf returns the values that a schema accepts.
func (c *comparison) setOf(n *node) set {
	f := c.about(n)
	if f.set == nil {
		s := c.with(set{kinds: isAny}, n)
		f.set = &s
	}
	return *f.set
}

// with returns the values of a set that also fit a schema, which may be nil.
func (c *comparison) with(s set, n *node) set {
	if n == nil {
		return s
	}
	s.all, s.unions, s.maybe = slices.Clip(s.all), slices.Clip(s.unions), slices.Clip(s.maybe)
	c.add(&s, n)
	return s
}

func (c *comparison) add(s *set, n *node) {
	c.work.add(1 + len(s.all)/16)
	if slices.Contains(s.all, n) {
		return
	}
	s.kinds &= c.about(n).kinds
	s.all, s.unions = append(s.all, n), append(s.unions, unionsOf(n)...)
	for _, word := range []string{"if", "then", "else", "not", "dependentSchemas"} {
		s.maybe = append(s.maybe, n.subs[word]...)
	}
	if n.target != nil {
		c.add(s, n.target)
	}
	for _, sub := range n.subs["allOf"] {
		c.add(s, sub)
	}
}

// alternative returns the values of a set that fit one schema of one union. The other unions are
// not divided any more, or the cases would multiply.
func (c *comparison) alternative(s set, union, i int) set {
	chosen := s.unions[union][i]
	out := set{kinds: s.kinds, all: s.all, maybe: slices.Clip(s.maybe), overlaps: s.overlaps}
	for u, others := range s.unions {
		c.work.add(len(others))
		if u != union {
			out.maybe = append(out.maybe, others...)
		}
	}
	out = c.with(out, chosen)
	out.overlaps = out.overlaps || slices.ContainsFunc(s.unions[union], func(n *node) bool {
		return n != chosen && !c.disjoint(out, c.setOf(n), maxDisjointLevels)
	})
	return out
}

// uncertain returns all schemas that may look at the values of a set, besides s.all.
func (c *comparison) uncertain(s set) []*node {
	var found []*node
	seen := map[*node]bool{}
	for todo := slices.Concat(s.maybe, slices.Concat(s.unions...)); len(todo) > 0; todo = todo[1:] {
		c.work.add(1)
		if n := todo[0]; !seen[n] {
			seen[n] = true
			found, todo = append(found, n), append(todo, n.inPlace()...)
		}
	}
	return found
}

// below returns a set of properties or items of a set's values. of returns the schemas that one
// schema has for them; if it has none, those under the keyword rest may apply.
func (c *comparison) below(s set, uncertain []*node, rest string, of func(*node) []*node) set {
	out := set{kinds: isAny, overlaps: s.overlaps}
	c.work.add(len(s.all) + len(uncertain))
	for i, n := range slices.Concat(s.all, uncertain) {
		subs := of(n)
		switch {
		case len(subs) == 0:
			out.maybe = append(out.maybe, n.subs[rest]...)
		case i >= len(s.all):
			out.maybe = append(out.maybe, subs...)
		default:
			for _, sub := range subs {
				c.add(&out, sub)
			}
		}
	}
	return out
}

// property returns the values of a property.
func (c *comparison) property(s set, uncertain []*node, name string) set {
	return c.below(s, uncertain, "unevaluatedProperties", func(n *node) []*node {
		if subs := c.named(n, name); len(subs) > 0 {
			return subs
		}
		return n.subs["additionalProperties"]
	})
}

// named returns the schemas under properties and patternProperties that look at a property.
func (c *comparison) named(n *node, name string) (subs []*node) {
	c.work.add(len(name) / 64)
	if p := n.property(name); p != nil {
		subs = append(subs, p)
	}
	for _, p := range n.subs["patternProperties"] {
		if c.matches(p.name, name) {
			subs = append(subs, p)
		}
	}
	return subs
}

// matches reports whether a text matches a pattern of one of the two versions.
func (c *comparison) matches(expr, text string) bool {
	prog := c.patterns[0][expr]
	if prog == nil {
		prog = c.patterns[1][expr]
	}
	c.work.add(len(prog.Inst) / 16)
	return (&matcher{prog: prog, count: &c.work}).MatchString(text)
}

// item returns the values of the item with an index.
func (c *comparison) item(s set, uncertain []*node, i int) set {
	return c.below(s, uncertain, "unevaluatedItems", func(n *node) []*node {
		if prefix := n.subs["prefixItems"]; i < len(prefix) {
			return prefix[i : i+1]
		}
		return n.subs["items"]
	})
}

// listed returns all values of a set, and perhaps more, if a schema lists them.
func (c *comparison) listed(s set) (list []any, ok bool) {
	if s.kinds&^(isNull|isBoolean) == 0 {
		list, ok = []any{nil, true, false}, true
	}
	for _, n := range s.all {
		if f := c.about(n); f.values != nil && (!ok || len(f.list) < len(list)) {
			list, ok = f.list, true
		}
	}
	c.work.add(len(s.all))
	return slices.DeleteFunc(slices.Clone(list), func(v any) bool { return !c.mayHave(s, v) }), ok
}

// mayHave returns false if the type of a value, an enum or a const keeps it out of a set.
func (c *comparison) mayHave(s set, v any) bool {
	c.work.add((1 + len(s.all)) * (1 + sizeOf(v, maxWork)/16))
	return s.kinds&kindOf(v) != 0 && !slices.ContainsFunc(s.all, func(n *node) bool {
		values := c.about(n).values
		return values != nil && !values.has(v)
	})
}

// pieces divides a set by JSON types, or else into the values that it lists.
func (c *comparison) pieces(s set) (pieces []set) {
	for kind := isNull; kind != 0; kind <<= 1 {
		piece := s
		if s.kinds&kind != 0 {
			piece.kinds = kind
			pieces = append(pieces, piece)
		}
	}
	if list, _ := c.listed(s); len(pieces) == 1 && len(list) > 1 {
		pieces = nil
		at := s.all[len(s.all)-1] // gives each value its place
		for _, v := range list {
			c.work.add(20)
			pieces = append(pieces, c.with(s, &node{source: at.source, parent: at.parent, step: at.step, words: map[string]any{"const": v}, constraints: []string{"const"}}))
		}
	}
	return pieces
}

// maxDisjointLevels is how deep in the data a property may stand that tells two sets apart.
const maxDisjointLevels = 2

// disjoint reports whether types or constants prove that two sets have no value in common.
func (c *comparison) disjoint(a, b set, levels int) bool {
	c.work.add(1)
	a.kinds &= b.kinds
	if a.kinds == 0 {
		return true
	}
	both := set{kinds: a.kinds, all: slices.Concat(a.all, b.all)}
	if list, ok := c.listed(both); ok && len(list) == 0 {
		return true
	}
	if both.kinds != isObject || levels == 0 {
		return false
	}
	for _, n := range both.all {
		required, _ := n.words["required"].([]any)
		for _, name := range required {
			if c.disjoint(c.property(a, nil, name.(string)), c.property(b, nil, name.(string)), levels-1) {
				return true
			}
		}
	}
	return false
}
