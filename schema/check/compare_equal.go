package check

import "slices"

// same reports whether two schemas mean the same, notes and the order of lists without an order
// aside. References are followed.
func (c *comparison) same(last, next *node) bool {
	last, next = follow(last), follow(next)
	a, b := c.about(last), c.about(next)
	c.work.add(1)
	if a.kinds != b.kinds || !slices.Equal(last.constraints, next.constraints) || (last.target == nil) != (next.target == nil) {
		return false
	}
	return c.ask("="+a.id+b.id, func() bool {
		return c.sameKeywords(last, next, last.constraints...) && (last.target == nil || c.same(last.target, next.target))
	})
}

// follow returns the schema that a reference leads to, where it stands alone.
func follow(n *node) *node {
	for n.target != nil && len(n.constraints) == 0 {
		n = n.target
	}
	return n
}

// sameKeywords reports whether some keywords mean the same in two schemas, or are missing in both.
func (c *comparison) sameKeywords(last, next *node, words ...string) bool {
	return !slices.ContainsFunc(words, func(word string) bool {
		a, was := last.words[word]
		b, is := next.words[word]
		c.work.add(1 + countMembers(a) + sizeOf(a, maxWork)/16)
		return was != is || !sameSet(word, a, b) || !slices.EqualFunc(last.subs[word], next.subs[word], func(x, y *node) bool {
			return x.name == y.name && c.same(x, y)
		})
	})
}

// sameSet reports whether the values of a keyword are the same. Lists of values have no order, and
// no value twice.
func sameSet(word string, a, b any) bool {
	before, ok := a.([]any)
	after, both := b.([]any)
	if !ok || !both || word == "const" {
		return sameValue(a, b)
	}
	return len(before) == len(after) && len(distinct(slices.Concat(before, after))) == len(before)
}
