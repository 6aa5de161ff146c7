package check

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// looksAt has the JSON types to which a keyword applies. One that is missing here applies to all.
var looksAt = func() map[string]kinds {
	of := map[string]kinds{}
	for kind, words := range map[kinds]string{
		isNumeric: "minimum maximum exclusiveMinimum exclusiveMaximum multipleOf",
		isText:    "minLength maxLength pattern",
		isArray:   "minItems maxItems items prefixItems contains minContains maxContains uniqueItems unevaluatedItems",
		isObject: "minProperties maxProperties required properties additionalProperties patternProperties propertyNames " +
			"dependentRequired dependentSchemas unevaluatedProperties",
	} {
		for word := range strings.FieldsSeq(words) {
			of[word] = kind
		}
	}
	return of
}()

// keywords notes the keywords of a schema, other than $ref and allOf, that may refuse a value of a set.
func (c *comparison) keywords(last set, next *node) {
	for _, holdsSchemas := range []bool{false, true} { // the cheap ones first
		for _, word := range next.constraints {
			if of, some := looksAt[word]; last.kinds == 0 || some && last.kinds&of == 0 || c.stopped() {
				continue
			}
			c.work.add(1 + len(last.all))
			if _, is := next.subs[word]; is && holdsSchemas {
				c.subschemas(last, next, word)
			} else if !is && !holdsSchemas {
				if reason := c.narrower(last, next, word); reason != "" {
					c.fail(next, "/"+word, reason)
				}
			}
		}
	}
}

// narrower returns why a keyword without schemas may refuse a value of a set, or nothing.
func (c *comparison) narrower(last set, next *node, word string) (reason string) {
	switch word {
	case "type":
		return lostTypes(last.kinds &^ typesOf(next.words))
	case "enum", "const":
		return c.lostValues(last, next, word)
	case "required":
		return c.newlyRequired(last, next)
	case "minContains", "maxContains":
		return "" // they belong to contains
	case "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum":
		c.work.add(10 * len(last.all))
		reason = stricterBound(last, next, word)
	case "minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties":
		reason = stricterCount(last, next, word)
	default:
		if next.words[word] != false && !c.kept(last, next, word) {
			reason = mustStay
		}
	}
	if reason != "" && c.acceptsListed(last, next, word) {
		return ""
	}
	return reason
}

const mustStay = "has changed; only types, values of an enum, properties, items, alternatives and bounds may become more"

// kept reports whether one schema of a set has some keywords exactly as the next version has them.
func (c *comparison) kept(last set, next *node, words ...string) bool {
	return slices.ContainsFunc(last.all, func(n *node) bool { return c.sameKeywords(n, next, words...) })
}

// acceptsListed reports whether a set lists its values, and a bound or pattern accepts each of them.
func (c *comparison) acceptsListed(last set, next *node, word string) bool {
	last.kinds &= looksAt[word]
	list, ok := c.listed(last)
	if !ok || word != "pattern" && keywords[word].by != byScanner {
		return false
	}
	r := (&ruler{}).rule(map[string]any{word: next.words[word]})
	return !slices.ContainsFunc(list, func(v any) bool {
		if word == "pattern" {
			return !c.matches(next.words[word].(string), v.(string))
		}
		return scan(r, appendJSON(nil, v)) != nil
	})
}

// typesOf returns the JSON types that a schema allows.
func typesOf(schema map[string]any) (all kinds) {
	switch v := schema["type"].(type) {
	case string:
		return kindsOf[v]
	case []any:
		for _, name := range v {
			all |= kindsOf[name.(string)]
		}
		return all
	}
	return isAny
}

func lostTypes(lost kinds) string {
	var names []string
	for _, name := range types {
		switch {
		case lost&kindsOf[name] == 0:
		case name == "integer" && lost&isFraction != 0, name == "number" && lost&isFraction == 0:
		case name == "number" && lost&isWhole == 0:
			names = append(names, "numbers that are no integers")
		default:
			names = append(names, name)
		}
	}
	if lost == 0 {
		return ""
	}
	return "no longer allows " + strings.Join(names, ", ")
}

// lostValues compares the values of a set with those of an enum or const.
func (c *comparison) lostValues(last set, next *node, word string) string {
	before, ok := c.listed(last)
	if !ok {
		return "is new"
	}
	after := c.about(next).values
	if _, both := next.words["const"]; both && word == "enum" {
		list := next.words[word].([]any)
		c.work.add(sizeOf(list, maxWork))
		after = newValues(list)
	}
	for _, value := range before {
		if !after.has(value) {
			return "no longer allows " + cut(string(appendJSON(nil, value)), maxQuoted)
		}
	}
	return ""
}

// required returns the properties that one of some schemas requires.
func (c *comparison) required(schemas []*node) map[string]bool {
	names := map[string]bool{}
	for _, n := range schemas {
		list, _ := n.words["required"].([]any)
		c.work.add(1 + len(list))
		for _, name := range list {
			names[name.(string)] = true
		}
	}
	return names
}

func (c *comparison) newlyRequired(last set, next *node) string {
	before, after := c.required(last.all), next.words["required"].([]any)
	c.work.add(len(after))
	var names []string
	for _, name := range after {
		if !before[name.(string)] && len(names) < maxQuoted {
			names = append(names, name.(string))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "has " + cut(quoteAll(names), maxQuoted) + ", not required before"
}

// stricterBound compares a bound of numbers with all that stood on its side.
func stricterBound(last set, next *node, word string) string {
	b := newBounds(map[string]any{word: next.words[word]})[0]
	before := "none"
	for _, n := range last.all {
		for _, a := range newBounds(n.words) {
			if a.sign != b.sign {
				continue
			}
			if d := a.sign * a.limit.compare(b.limit); d > 0 || d == 0 && a.least >= b.least {
				return ""
			}
			before = a.word + " " + string(a.limit.text)
		}
	}
	return fmt.Sprintf("is stricter: %s, before %s", b.limit.text, before)
}

func stricterCount(last set, next *node, word string) string {
	after, most := countOf(next.words[word]), strings.HasPrefix(word, "max")
	if most && after == maxCount || !most && after == 0 {
		return ""
	}
	before := "none"
	for _, n := range last.all {
		if v, ok := n.words[word].(json.Number); ok {
			if count := countOf(v); count == after || (after > count) == most {
				return ""
			}
			before = string(v)
		}
	}
	return fmt.Sprintf("is stricter: %d, before %s", after, before)
}
