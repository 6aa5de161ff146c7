package filter

import (
	"slices"
	"time"

	"github.com/edri-io/edri/event"
)

// Where is a filter on events. A nil *Where selects every event.
type Where struct {
	root     *condition
	relative bool
	needle   []byte // see Excludes
}

// IsRelative reports whether the filter has a time that counts back from now, such as "1d".
func (w *Where) IsRelative() bool { return w != nil && w.relative }

// Matches reports whether the filter selects an event of a stream. The cache must be empty, or have seen
// only this event.
func (w *Where) Matches(h *event.Header, stream string, cache *Cache) bool {
	return w == nil || w.root.holds(h, stream, cache)
}

// condition is a Where, or a part of one.
type condition struct {
	op    Op
	parts []*condition // of And, Or and Not

	field  field
	values []value     // sorted
	times  []time.Time // in place of values, for the field time
}

// field is a part of an event.
type field struct {
	kind  fieldKind
	key   string // the name of an attribute, or keyOf(steps); unique among all fields
	steps []step
}

type fieldKind uint8

const (
	fieldData fieldKind = iota
	fieldAttribute
	fieldStream
	fieldTime
)

func (c *condition) holds(h *event.Header, stream string, cache *Cache) bool {
	switch c.op {
	case And, Or:
		for _, part := range c.parts {
			if part.holds(h, stream, cache) == (c.op == Or) {
				return c.op == Or
			}
		}
		return c.op == And
	case Not:
		return !c.parts[0].holds(h, stream, cache)
	}
	cache.work += comparisonWork
	if c.field.kind == fieldTime {
		return c.holdsAt(cache.timeOf(h))
	}
	have := cache.lookup(&c.field, h, stream)
	switch {
	case c.op == Exists || len(have.values) == 0:
		return len(have.values) > 0
	case c.op == Contains:
		cache.work += have.bytes
		return c.op.holdsForAny(have.values, c.values[0])
	case len(have.values) < len(c.values): // only Equal has several values
		return slices.ContainsFunc(have.values, func(v value) bool { return Equal.holdsForAny(neighbors(c.values, v), v) })
	}
	return slices.ContainsFunc(c.values, func(want value) bool { return c.op.holdsForAny(have.candidates(want), want) })
}

func (c *condition) holdsAt(have time.Time) bool {
	if have.IsZero() {
		return false
	}
	return c.op == Exists || slices.ContainsFunc(c.times, func(want time.Time) bool { return c.op.Accepts(have.Compare(want)) })
}
