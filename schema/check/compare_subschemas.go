package check

import (
	"slices"
	"strings"
)

// subschemas notes the breaks of a keyword that holds schemas.
func (c *comparison) subschemas(last set, next *node, word string) {
	switch word {
	case "allOf", "then", "else":
	case "anyOf", "oneOf":
		if !c.kept(last, next, word) {
			c.union(last, next, word)
		}
	case "properties":
		c.properties(last, next)
	case "additionalProperties":
		c.otherProperties(last, next)
	case "patternProperties":
		for _, p := range next.subs[word] {
			c.compare(c.below(last, c.uncertain(last), "", func(n *node) []*node { return withName(n.subs[word], p.name) }), p)
		}
	case "propertyNames":
		names := c.below(last, nil, "", func(n *node) []*node { return n.subs[word] })
		names.kinds &= isText
		c.compare(names, next.sub(word))
	case "prefixItems", "items":
		c.items(last, next, word)
	case "unevaluatedProperties", "unevaluatedItems":
		c.unevaluated(last, next, word)
	default:
		if !c.kept(last, next, append([]string{word}, companions[word]...)...) {
			c.fail(next, "/"+word, mustStay)
		}
	}
}

// companions has the keywords that take effect only together with another one.
var companions = map[string][]string{"if": {"then", "else"}, "contains": {"minContains", "maxContains"}}

// withName returns the schema with a name among those of one keyword, or none.
func withName(subs []*node, name string) []*node {
	i, ok := slices.BinarySearchFunc(subs, name, func(n *node, name string) int { return strings.Compare(n.name, name) })
	if !ok {
		return nil
	}
	return subs[i : i+1]
}

func (c *comparison) properties(last set, next *node) {
	uncertain := c.uncertain(last)
	known := slices.Concat(last.all, uncertain)
	required := c.required(known)
	for _, p := range next.subs["properties"] {
		if c.stopped() {
			return
		}
		before := c.property(last, uncertain, p.name)
		isNew := !required[p.name] && c.isOpen(before) &&
			!slices.ContainsFunc(known, func(n *node) bool { return len(c.named(n, p.name)) > 0 })
		// If an alternative is gone, the properties of the others must not pass as new ones for its values.
		if !isNew || last.overlaps && c.gained[p.name] <= 0 {
			c.compare(before, p)
		}
	}
}

// isOpen reports whether no schema says what the values of a set look like.
func (c *comparison) isOpen(s set) bool {
	return !slices.ContainsFunc(slices.Concat(s.all, c.uncertain(s)), func(n *node) bool { return len(n.constraints) > 0 })
}

// otherProperties compares additionalProperties with the properties that have come under it, and with
// those that had no name.
func (c *comparison) otherProperties(last set, next *node) {
	others, uncertain := next.sub("additionalProperties"), c.uncertain(last)
	for _, n := range last.all {
		for _, p := range n.subs["properties"] {
			c.work.add(1)
			if c.stopped() || len(c.named(next, p.name)) > 0 {
				continue
			}
			if before := c.property(last, uncertain, p.name); others.written == false && before.kinds != 0 {
				c.fail(next, p.step, "is gone, and other properties are not allowed")
			} else {
				c.compare(before, others)
			}
		}
	}
	before := c.below(last, uncertain, "unevaluatedProperties", func(n *node) []*node {
		for _, p := range n.subs["patternProperties"] {
			c.work.add(1)
			if withName(next.subs["patternProperties"], p.name) == nil {
				return nil // its properties come under additionalProperties too
			}
		}
		return n.subs["additionalProperties"]
	})
	if len(before.all) == 0 && !c.fits(before, others) {
		c.fail(others, "", "has changed")
		return
	}
	c.compare(before, others)
}

func (c *comparison) items(last set, next *node, word string) {
	uncertain, prefix := c.uncertain(last), next.subs["prefixItems"]
	longest, most := len(prefix), maxCount
	for _, n := range slices.Concat(last.all, uncertain) {
		longest = max(longest, len(n.subs["prefixItems"]))
	}
	for _, n := range last.all {
		if v, ok := n.words["maxItems"]; ok {
			most = min(most, countOf(v))
		}
	}
	for i := 0; i <= longest && i < most && !c.stopped(); i++ { // the last index stands for all later ones
		if i < len(prefix) && word == "prefixItems" {
			c.compare(c.item(last, uncertain, i), prefix[i])
		} else if i >= len(prefix) && word == "items" {
			c.compare(c.item(last, uncertain, i), next.sub(word))
		}
	}
}

// unevaluated compares a keyword whose effect depends on all others. Beside it a schema may change only
// if plain names say which properties are evaluated, and none of them is gone.
func (c *comparison) unevaluated(last set, next *node, word string) {
	after := c.setOf(next)
	if word == "unevaluatedProperties" && slices.ContainsFunc(last.all, func(n *node) bool {
		return c.sameKeywords(n, next, word) && c.keepsNames(c.setOf(n), after)
	}) {
		return
	}
	if !c.fits(set{kinds: isAny}, next.sub(word)) {
		c.fail(next, "", "has changed, and must not beside unevaluatedProperties or unevaluatedItems")
	}
}

// keepsNames reports whether a schema evaluates only properties that it names, and another schema names
// them all. Each is the first of its set.
func (c *comparison) keepsNames(before, after set) bool {
	if len(before.unions) > 0 || len(before.maybe) > 0 {
		return false
	}
	for i, n := range before.all {
		if n.subs["patternProperties"] != nil || n.subs["additionalProperties"] != nil || i > 0 && n.subs["unevaluatedProperties"] != nil {
			return false
		}
		for _, p := range n.subs["properties"] {
			c.work.add(len(after.all))
			if !slices.ContainsFunc(after.all, func(m *node) bool { return m.property(p.name) != nil }) {
				return false
			}
		}
	}
	return true
}
