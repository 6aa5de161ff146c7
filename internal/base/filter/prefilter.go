package filter

import (
	"bytes"
	"time"
)

// Excludes reports whether an encoded event lacks a text that the filter requires. That is several times
// faster than Matches, which decides if the result is false. The cache only counts the work.
func (w *Where) Excludes(encoded []byte, cache *Cache) bool {
	return w != nil && len(w.needle) > 0 && lacks(encoded, w.needle, cache)
}

func lacks(encoded, text []byte, cache *Cache) bool {
	// An escape could spell the text in another way.
	if index(encoded, text) >= 0 || bytes.IndexByte(encoded, '\\') >= 0 {
		return false
	}
	cache.work += len(encoded)
	return true
}

// needle returns the longest text that the data must contain for the condition to hold, or nil,
// and the index of its field.
func (c *condition) needle() (longest []byte, field int) {
	switch c.op {
	case And:
		for _, part := range c.parts {
			text, index := part.needle()
			if len(text) > len(longest) {
				longest, field = text, index
			}
		}
	case Equal, Prefix, Contains:
		if c.field.kind == fieldData && len(c.values) == 1 && c.values[0].kind == kindText {
			return stemOf(c.values[0].text), c.field.index
		}
	}
	return longest, field
}

// stemOf returns the beginning that a text shares with the usual other spellings of its number or time. An
// event with such a spelling does not match, but needs a warning.
func stemOf(text []byte) []byte {
	date := text[:min(len(text), len(time.DateOnly))]
	if _, ok := readTime(date); ok {
		return date
	}
	if isDecimal(text) && bytes.Contains(text, []byte(".")) {
		return bytes.TrimSuffix(bytes.TrimRight(text, "0"), []byte("."))
	}
	return text
}
