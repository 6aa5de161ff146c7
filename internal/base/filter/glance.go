package filter

import (
	"bytes"
	"unicode/utf16"
)

// A glance rejects most events without decoding them. It looks at each value that follows the last name of a path,
// anywhere in the encoded event. Whatever the path leads to is among these values. If a comparison fails without a doubt
// for each of them, it fails in the same way for the event. It also does if the event has no such path, or no valid JSON.

// failsAtAGlance reports whether the condition is sure to be false, and to have no doubts.
func (c *condition) failsAtAGlance(encoded []byte, e evaluation, cache *Cache) bool {
	if c.op != And && c.op != Or {
		return c.allowsGlance() && c.failsForEachValue(encoded, e, cache)
	}
	for _, part := range c.parts {
		if fails := part.failsAtAGlance(encoded, e, cache); fails == (c.op == And) {
			return fails
		}
	}
	return c.op == Or
}

// allowsGlance reports whether the condition compares a member of an object, and needs nothing else of the event.
func (c *condition) allowsGlance() bool {
	steps := c.field.steps
	return c.op != Not && c.field.kind == fieldData && len(steps) > 0 && steps[len(steps)-1].kind == toMember && !c.beforeStamp
}

func (c *condition) failsForEachValue(encoded []byte, e evaluation, cache *Cache) bool {
	cache.work += len(encoded)
	trace := c.field.trace
	if mayEscape(encoded, trace[:len(trace)-len(`"`)]) {
		return false
	}
	rest := encoded
	for range few { // more copies of the name are not worth the work
		at := index(rest, trace)
		if at < 0 {
			return true
		}
		colon := skipSpace(rest, at+len(trace))
		if byteAt(rest, colon) == ':' && !c.failsFor(rest[skipSpace(rest, colon+1):], e, cache) {
			return false
		}
		rest = rest[at+1:]
	}
	return false
}

// failsFor takes the bytes that begin with a value.
func (c *condition) failsFor(b []byte, e evaluation, cache *Cache) bool {
	first := byteAt(b, 0)
	if first == '{' || first == '[' {
		return false
	}
	if first-'0' <= 9 && c.op.orders() && c.kinds == kindNumber.set() { // two numbers never raise a doubt
		after := skipNumber(b, 0)
		return after != malformed && !c.op.Accepts(compare(numberOf(b[:after]), c.values[0]))
	}
	after := (&scanner{data: b}).value(0, 0, false)
	if after == malformed {
		return false
	}
	cache.Reset()
	cache.values = append(cache.values, valueOf(b[:after]))
	have := found{values: cache.values, kinds: cache.values[0].kind.set()}
	holds, d := c.compareField(&have, e, cache)
	return !holds && d == noDoubt
}

// mayEscape reports whether b has an escape that may stand for a character of the name.
func mayEscape(b, name []byte) bool {
	for {
		at := bytes.IndexByte(b, '\\')
		if at < 0 {
			return false
		}
		r := codeUnit(b[at:])
		if r == malformed {
			r = rune(escaped[byteAt(b, at+1)])
		}
		if utf16.IsSurrogate(r) || bytes.ContainsRune(name, r) {
			return true
		}
		b = b[at+1:]
	}
}
