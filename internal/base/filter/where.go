package filter

import (
	"time"

	"github.com/edri-io/edri/event"
)

// Where is a filter on events. A nil *Where selects every event.
type Where struct {
	root        *condition
	fields      []field // each once, in the order of the text
	relative    bool
	converts    bool
	overrules   bool
	strict      bool
	needle      []byte // see Excludes
	needleField int
	glances     bool // a search tries failsAtAGlance
}

// IsRelative reports whether the filter has a time that counts back, such as "1d".
func (w *Where) IsRelative() bool { return w != nil && w.relative }

// Converts reports whether Strict may change the filter's results.
func (w *Where) Converts() bool { return w != nil && w.converts }

// Overrules reports whether the filter has unchecked(…).
func (w *Where) Overrules() bool { return w != nil && w.overrules }

// Strict returns the filter with its meaning from before feature level 6: a string is never a number or
// a time, and a stamp does not replace a missing time.
func (w *Where) Strict() *Where {
	if w == nil {
		return nil
	}
	strict := *w
	strict.strict = true
	return &strict
}

// Matches reports whether the filter selects an event of a stream. The stamp is in nanoseconds since 1970.
// The cache must be empty, or have seen only this event.
func (w *Where) Matches(h *event.Header, stream string, stamp int64, cache *Cache) bool {
	if w == nil {
		return true
	}
	cache.doubts = cache.doubts[:0]
	return w.root.holds(h, evaluation{stream: stream, stamp: stamp, strict: w.strict}, cache)
}

// evaluation has the inputs of a condition beside the event's header.
type evaluation struct {
	stream string
	stamp  int64
	strict bool
}

// condition is a Where, or a part of one.
type condition struct {
	op    Op
	parts []*condition // of And, Or and Not

	field    field
	values   []value     // sorted
	kinds    kindSet     // that the author expects in the field
	times    []time.Time // in place of values, for the field time
	dates    []time.Time // the times that are written without a time of day
	meanings []operand   // of Equal: its values that mean a number or a time, sorted by that meaning

	// bound is the value of an ordering. With beforeStamp, it means the time that lies age before each event's stamp.
	bound       operand
	beforeStamp bool
	age         time.Duration

	written        []Token    // the values, for a corrected condition
	unequal        bool       // the operator is !=
	checksSpelling bool       // a value may be a part of a time, a version or a wildcard
	dateForms      []DateForm // of the values
	unchecked      bool       // the condition has no doubts
}

// field is a part of an event.
type field struct {
	kind  fieldKind
	key   string // the name of an attribute, or keyOf(steps); unique among all fields
	steps []step

	name   string // as the filter writes it
	index  int    // in Where.fields
	isPath bool   // into the data or the extensions, so it may be misspelt
	trace  []byte // an event that has the path contains these bytes, or an escape
}

type fieldKind uint8

const (
	fieldData fieldKind = iota
	fieldAttribute
	fieldStream
	fieldTime
)

// doubtful is a comparison on whose doubt an event's result depends.
type doubtful struct {
	condition *condition
	doubt     doubt
}

// holds evaluates the condition, and appends its doubts to the cache.
func (c *condition) holds(h *event.Header, e evaluation, cache *Cache) (holds bool) {
	switch c.op {
	case And, Or:
		return c.partsHold(h, e, cache)
	case Not:
		return !c.parts[0].holds(h, e, cache)
	}
	cache.work += comparisonWork
	var d doubt
	if c.field.kind == fieldTime {
		holds, d = c.compareTime(cache.timeOf(h), e)
	} else {
		holds, d = c.compareField(cache.lookup(&c.field, h, e.stream), e, cache)
	}
	if d != noDoubt && !c.unchecked {
		cache.doubts = append(cache.doubts, doubtful{c, d})
	}
	return holds
}

// partsHold evaluates And or Or. If a part decides without a doubt, the doubts of the others do not matter.
func (c *condition) partsHold(h *event.Header, e evaluation, cache *Cache) bool {
	deciding := c.op == Or
	result := !deciding
	outer := len(cache.doubts)
	for _, part := range c.parts {
		before := len(cache.doubts)
		if part.holds(h, e, cache) != deciding {
			continue
		}
		result = deciding
		if len(cache.doubts) == before {
			cache.doubts = cache.doubts[:outer]
			break
		}
	}
	return result
}
