package check

import (
	"regexp/syntax"
	"slices"
	"strings"
)

// Break is a change of an event type by which data that the last version accepts may be refused.
type Break struct {
	// Pointer is the place in the type, a JSON pointer that begins with /data, /response or
	// /schemas/NAME. Of a part that is gone it is the place where that stood.
	Pointer string
	// Reason says how the place has changed.
	Reason string
}

func (b Break) String() string { return b.Pointer + " " + b.Reason }

// Bounds of a comparison.
const (
	maxBreaks = 100
	// maxWork is how many schemas, names and values a comparison looks at.
	maxWork = 5_000_000
	// maxOpenQuestions bounds the stack.
	maxOpenQuestions = 5000
)

// Compare returns the breaks between two versions of an event type, at most 100. There is none if
// the next version accepts all data that the last one accepts.
//
// A new property counts as one that no event has yet: an event that has another value under its
// name would be refused. Whoever applies a version tries it on the events that there are.
//
// Allowed are more types, values of an enum, optional properties and alternatives, wider bounds, and
// fewer required properties and keywords, also under anyOf and allOf. Under oneOf they are allowed if
// types or constants tell the alternatives apart. Keywords such as pattern, not and if must stay as
// they were, or go.
func Compare(last, next *Type) (breaks []Break) {
	for _, f := range []struct {
		place   string
		changed bool
	}{
		{"/" + inKind, last.kind != next.kind},
		{"/" + inRecorded, last.unrecorded != next.unrecorded},
		{"/" + inKept, last.kept != next.kept},
	} {
		if f.changed {
			breaks = append(breaks, Break{f.place, "has changed"})
		}
	}
	for _, member := range []string{inData, inResponse} {
		switch before, after := last.parts()[member], next.parts()[member]; {
		case after == nil:
		case before == nil:
			breaks = append(breaks, Break{"/" + member, "is new: before, all data was accepted"})
		default:
			for _, b := range compareParts("/"+member, before, after) {
				if !slices.Contains(breaks, b) {
					breaks = append(breaks, b)
				}
			}
		}
	}
	return breaks[:min(len(breaks), maxBreaks)]
}

// comparison proves that a schema accepts all data of another one, or tells where the proof fails.
type comparison struct {
	place  string // of the two schemas in their types
	breaks []Break
	// quiet: the comparison only tries, and ends at the first break. failed: there was one.
	quiet, failed bool

	// answers has the questions that were asked. An open question counts as true, so that schemas
	// which refer to themselves come to an end. assumed has the true ones in their order.
	answers map[string]bool
	assumed []string
	open    int
	told    map[string]bool // the questions whose breaks are noted
	work    counter

	facts    map[*node]*facts
	patterns []map[string]*syntax.Prog
	// gained has for each name how many more schemas of the next version have such a property.
	gained map[string]int
}

func compareParts(place string, last, next *part) (breaks []Break) {
	c := &comparison{
		place: place, answers: map[string]bool{}, told: map[string]bool{}, work: counter{left: maxWork},
		facts: map[*node]*facts{}, patterns: []map[string]*syntax.Prog{last.patterns, next.patterns}, gained: map[string]int{},
	}
	defer func() {
		if p := recover(); p == (tooManySteps{}) {
			breaks = append(c.breaks, Break{place, "is too much to compare"})
		} else if p != nil {
			panic(p)
		}
	}()
	c.countProperties(last.root, -1, map[*node]bool{})
	c.countProperties(next.root, 1, map[*node]bool{})
	c.compare(c.setOf(last.root), next.root)
	if c.failed && len(c.breaks) == 0 {
		c.fail(next.root, "", "has changed")
	}
	return c.breaks
}

func (c *comparison) countProperties(n *node, sign int, seen map[*node]bool) {
	if n == nil || seen[n] {
		return
	}
	seen[n] = true
	for _, p := range n.subs["properties"] {
		c.gained[p.name] += sign
	}
	c.countProperties(n.target, sign, seen)
	for _, subs := range n.subs {
		for _, sub := range subs {
			c.countProperties(sub, sign, seen)
		}
	}
}

// fail notes a break at a JSON pointer below a schema of the next version.
func (c *comparison) fail(n *node, below, reason string) {
	c.failed = true
	if c.quiet || len(c.breaks) == maxBreaks {
		return
	}
	b := Break{c.placeOf(n) + below, reason}
	if !slices.Contains(c.breaks, b) {
		c.breaks = append(c.breaks, b)
	}
}

// placeOf returns the place of a schema in its type.
func (c *comparison) placeOf(n *node) string {
	place := c.place
	if n.source.named {
		place = n.source.root.step
	}
	place += n.pointer()
	c.work.add(1 + len(place)/16)
	return place
}

// stopped reports whether a try has failed already.
func (c *comparison) stopped() bool { return c.quiet && c.failed }

// try reports whether f finds no break, and notes none.
func (c *comparison) try(f func()) bool {
	quiet, failed := c.quiet, c.failed
	c.quiet, c.failed = true, false
	f()
	ok := !c.failed
	c.quiet, c.failed = quiet, failed
	return ok
}

// ask returns the answer to a question, and calls answer if it is new. A false answer takes back the
// true ones that were found meanwhile, since they may rest on the open question.
func (c *comparison) ask(question string, answer func() bool) bool {
	c.work.add(2 + len(question)/4)
	if is, ok := c.answers[question]; ok {
		return is
	}
	c.open++
	if c.open > maxOpenQuestions {
		panic(tooManySteps{})
	}
	c.work.add(10)
	before := len(c.assumed)
	c.answers[question], c.assumed = true, append(c.assumed, question)
	is := answer()
	c.open--
	if !is {
		for _, q := range c.assumed[before:] {
			delete(c.answers, q)
		}
		c.answers[question], c.assumed = false, c.assumed[:before]
	}
	return is
}

// fits reports whether a schema accepts all values of a set.
func (c *comparison) fits(last set, next *node) bool {
	return c.ask(c.question(last, next), func() bool { return c.try(func() { c.schema(last, next) }) })
}

// compare notes the breaks between a set and a schema.
func (c *comparison) compare(last set, next *node) {
	if c.stopped() || c.fits(last, next) {
		return
	}
	c.failed = true
	if q := c.question(last, next); !c.quiet && !c.told[q] {
		c.told[q] = true
		c.schema(last, next)
	}
}

func (c *comparison) schema(last set, next *node) {
	switch {
	case last.kinds == 0 || slices.ContainsFunc(last.all, func(n *node) bool { return c.same(n, next) }):
		return
	case next.written == false:
		c.fail(next, "", "accepts nothing any more")
		return
	case next.target != nil:
		c.compare(last, next.target)
	}
	for _, sub := range next.subs["allOf"] {
		c.compare(last, sub)
	}
	c.byCases(last, next)
}

// byCases compares a set with the keywords of a schema. If that fails and the set has alternatives, it
// compares each alternative.
func (c *comparison) byCases(last set, next *node) {
	if c.stopped() {
		return
	}
	if len(last.unions) == 0 {
		c.keywords(last, next)
		return
	}
	if c.try(func() { c.keywords(last, next) }) {
		return
	}
	cases := func(union int) {
		for i := 0; i < len(last.unions[union]) && !c.stopped(); i++ {
			c.byCases(c.alternative(last, union, i), next)
		}
	}
	for union := range last.unions {
		if c.try(func() { cases(union) }) {
			return
		}
	}
	c.failed = true
	if !c.quiet {
		// The union that stood at the place of the schema tells best what has changed.
		cases(max(0, slices.IndexFunc(last.unions, func(u []*node) bool { return c.placeOf(u[0].parent) == c.placeOf(next) })))
	}
}

// union compares a set with the alternatives under anyOf or oneOf.
func (c *comparison) union(last set, next *node, word string) {
	if c.stopped() {
		return
	}
	candidates := slices.DeleteFunc(slices.Clone(next.subs[word]), func(n *node) bool { return c.disjoint(last, c.setOf(n), maxDisjointLevels) })
	if len(candidates) == 1 {
		c.compare(last, candidates[0])
		return
	}
	if word == "anyOf" && slices.ContainsFunc(candidates, func(n *node) bool { return c.fits(last, n) }) {
		return
	}
	if pieces := c.pieces(last); len(pieces) > 1 && len(candidates) > 1 {
		for _, piece := range pieces {
			c.union(piece, next, word)
		}
		return
	}
	switch {
	case c.quiet:
		c.failed = true
	case word == "oneOf" && len(candidates) > 1:
		c.fail(next, "/"+word, "has changed, and data may fit two of its schemas; use anyOf, or give each a required property with its own const")
	default:
		c.fail(next, "/"+word, "has no schema that accepts all that "+c.describe(last)+" accepted")
		for _, n := range candidates {
			if slices.ContainsFunc(last.all, func(was *node) bool { return c.placeOf(was) == c.placeOf(follow(n)) }) {
				c.compare(last, n)
			}
		}
	}
}

// describe names a set by the place of its innermost schema.
func (c *comparison) describe(s set) string {
	if len(s.all) == 0 {
		return "the last version"
	}
	return cut(c.placeOf(s.all[len(s.all)-1]), maxPointerBytes)
}

// question returns a text that stands for a set and a schema.
func (c *comparison) question(last set, next *node) string {
	var b strings.Builder
	b.WriteString(c.about(next).id)
	b.WriteByte(byte(last.kinds))
	if last.overlaps {
		b.WriteByte('+')
	}
	for _, list := range append([][]*node{last.all, last.maybe}, last.unions...) {
		b.WriteByte('|')
		for _, n := range list {
			b.WriteString(c.about(n).id)
		}
	}
	return b.String()
}
